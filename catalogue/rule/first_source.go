package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// isNewSource reports whether copies of a locked file can come from a replica that they could not come
// from before the command.
func isNewSource(e *changes.Followed) bool {
	if e.Kind != changes.ReplicaAdded && e.Kind != changes.ReplicaChanged {
		return e.Kind == changes.ReplicaVouched
	}
	return e.New != e.Old && e.New == changes.StateText(byte(command.StateAvailable))
}

// supply requests the copies of a file that have waited for their first source. Copies that have failed for
// another reason are tried again later, with their rule.
func (s *settler) supply(ref kv.Ref) error {
	d := &s.file
	found, err := did.LoadInto(s.tx, ref, d)
	if err != nil || !found || d.Lost {
		return err
	}
	f := &lockedFile{settler: s, ref: ref, d: d, first: map[string]bool{}}
	for i := range d.Replicas {
		was := d.Replicas[i].State
		if command.LockOf(was) == command.LockOK {
			continue
		}
		if err := f.supplyAt(i); err != nil {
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

// supplyAt begins a copy for the first of its rules that has got its first source.
func (f *lockedFile) supplyAt(i int) error {
	for _, number := range f.d.Replicas[i].Locks {
		r, err := f.rule(number)
		if err != nil {
			return err
		}
		if r == nil || !r.follows() {
			continue
		}
		if first, err := f.hasFirstSource(r); err != nil {
			return err
		} else if first {
			return f.begin(r, i)
		}
	}
	return nil
}

// hasFirstSource reports whether the running command has brought every replica that a rule's copies can
// come from. Many rules of a file have the same sources.
func (f *lockedFile) hasFirstSource(r *Rule) (first bool, err error) {
	if found, known := f.first[r.SourceExpression]; known {
		return found, nil
	}
	defer func() { f.first[r.SourceExpression] = first }()
	allowed := f.sourcesOf(r)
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

// begin asks for a copy, or lets movers take the request for it at once.
func (f *lockedFile) begin(r *Rule, i int) error {
	replica := &f.d.Replicas[i]
	if replica.State != command.StateCopying {
		element, err := rse.SharedByID(f.tx, replica.RSE)
		if err != nil {
			return err
		}
		return f.request(r, i, element, r.Activity, 0)
	}
	requested, err := transfer.Restart(f.tx, f.ref, replica.RSE, r.SourceExpression)
	if err != nil || requested {
		return err
	}
	// A file whose only replica was bad has no request for a copy. Otherwise, a client is uploading it.
	bad, err := did.IsDeclaredBad(f.tx, replica.RSE, f.ref)
	if err != nil || !bad {
		return err
	}
	return f.queue(r, replica.RSE, r.Activity, 0)
}
