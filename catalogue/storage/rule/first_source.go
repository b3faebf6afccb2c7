package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// isNewSource reports whether an event makes a replica usable as a source for copies.
func isNewSource(e *changes.Followed) bool {
	if e.Kind != changes.ReplicaAdded && e.Kind != changes.ReplicaChanged {
		return e.Kind == changes.ReplicaVouched
	}
	return e.New != e.Old && e.New == changes.StateText(byte(command.StateAvailable))
}

// requestWaitingCopies requests the transfers of a file that could not start because the file had no replica to
// copy from, and now has one. Transfers that failed for another reason are retried later, with their rule.
func (s *settler) requestWaitingCopies(ref kv.Ref) error {
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found || d.Lost {
		return err
	}
	f := &lockedFile{settler: s, ref: ref, d: d, firstSources: map[string]bool{}}
	for i := range d.Replicas {
		was := d.Replicas[i].State
		if command.LockOf(was) == command.LockOK {
			continue
		}
		if err := f.requestWaitingCopy(i); err != nil {
			return err
		}
		if d.Replicas[i].State == was {
			continue
		}
		if err := f.noteReplica(changes.ReplicaChanged, i, was); err != nil {
			return err
		}
	}
	if f.changed {
		did.Put(s.tx, ref, d)
	}
	return nil
}

// requestWaitingCopy starts the copy that creates the file's replica i, if a rule that locks this replica had no
// source to copy from before the running command and has one now.
func (f *lockedFile) requestWaitingCopy(i int) error {
	for _, number := range f.d.Replicas[i].Locks {
		r, err := f.loadRule(number)
		if err != nil {
			return err
		}
		if r == nil || !r.addsLocks() {
			continue
		}
		if first, err := f.hasFirstSource(r); err != nil {
			return err
		} else if first {
			return f.startCopy(r, i)
		}
	}
	return nil
}

// hasFirstSource reports whether the file has a replica that the rule may copy from, and had none before the
// running command. The result is cached by the rule's expression for source RSEs.
func (f *lockedFile) hasFirstSource(r *Rule) (first bool, err error) {
	if found, known := f.firstSources[r.SourceExpression]; known {
		return found, nil
	}
	defer func() { f.firstSources[r.SourceExpression] = first }()
	allowed := f.selector.sourceFilter(r)
	for i := range f.d.Replicas {
		replica := &f.d.Replicas[i]
		if !replica.IsSource() {
			continue
		}
		element, err := rse.SharedByID(f.tx, replica.RSE)
		if err != nil {
			return false, err
		}
		if !element.AvailableRead || !allowed(element) {
			continue
		}
		if replica.Revision < f.at.Revision {
			return false, nil
		}
		first = true
	}
	return first, nil
}

// startCopy requests the transfer that creates the file's replica number i for the rule r. If a request exists, it
// makes that request available to movers at once.
func (f *lockedFile) startCopy(r *Rule, i int) error {
	replica := &f.d.Replicas[i]
	if replica.State != command.StateCopying {
		element, err := rse.SharedByID(f.tx, replica.RSE)
		if err != nil {
			return err
		}
		return f.requestCopy(r, i, element, r.Activity, 0)
	}
	requested, err := transfer.Restart(f.tx, f.ref, replica.RSE, r.SourceExpression)
	if err != nil || requested {
		return err
	}
	// The replica is in the state COPYING, but has no transfer request. Either it was declared bad when the file
	// had no other copy, or a client is uploading it. Request a transfer only in the first case.
	bad, err := did.IsDeclaredBad(f.tx, replica.RSE, f.ref)
	if err != nil || !bad {
		return err
	}
	return f.queueTransfer(r, replica.RSE, r.Activity, 0)
}
