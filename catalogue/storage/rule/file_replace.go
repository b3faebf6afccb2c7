package rule

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// Registrar returns the handlers of the commands that register replicas. They can replace the content of files that rules lock.
func Registrar() catalogue.Registrar { return catalogue.Registrar{Rules: replacementRules{}} }

// replacementRules implements catalogue.Rules.
type replacementRules struct{}

func (replacementRules) CheckReplacement(v kv.View, at kv.Stamp, d *did.DID, name did.FullName) error {
	issuer, err := account.GetActive(v, at.Issuer)
	if err != nil {
		return err
	}
	admin, err := account.IsAdmin(v, at.Issuer)
	if err != nil {
		return err
	}
	numbers := lockingRules(d)
	kv.CountObjects(v, len(numbers))
	for _, number := range numbers {
		switch r, found, err := Load(v, number); {
		case err != nil:
			return err
		case !found || r.Ending:
		case r.Account != issuer.ID && !admin:
			return command.Errorf(command.CodeAccessDenied, "%s is not replaced: the rule %s of another account keeps it", name, r.IDString())
		case r.Locked:
			return command.Errorf(command.CodeNotReplaceable, "%s is not replaced: the locked rule %s keeps it", name, r.IDString())
		}
	}
	return nil
}

// lockingRules returns the numbers of the rules that lock a replica of a file, in ascending order.
func lockingRules(d *did.DID) (numbers []uint64) {
	for i := range d.Replicas {
		numbers = append(numbers, d.Replicas[i].Locks...)
	}
	slices.Sort(numbers)
	return slices.Compact(numbers)
}

func (replacementRules) FollowReplacements(tx changes.Tx, at kv.Stamp, files []catalogue.Replacement) error {
	s, err := newSettler(tx, at, clientFileBudget)
	if err != nil {
		return err
	}
	for _, file := range files {
		former := &lockedFile{settler: s, ref: file.Ref, d: file.Former}
		if err := former.forgetLocks(); err != nil {
			return err
		}
		if numbers := lockingRules(file.Former); len(numbers) > 0 {
			if err := s.queue.enqueue(file.Ref, numbers...); err != nil {
				return err
			}
		}
	}
	if err := s.settleQueued(); err != nil {
		return err
	}
	return s.finish()
}

// forgetLocks takes the locks of replicas that are gone out of the totals of their rules and accounts, and ends the
// requests for their copies. A late report of such a copy then matches no lease.
func (f *lockedFile) forgetLocks() error {
	for i := range f.d.Replicas {
		replica := &f.d.Replicas[i]
		if err := transfer.End(f.tx, f.ref, replica.RSE); err != nil {
			return err
		}
		for _, number := range replica.Locks {
			r, err := f.loadRule(number)
			if err != nil {
				return err
			}
			if r != nil {
				r.countLocks(command.LockOf(replica.State), -1)
				f.addUsage(r, replica.RSE, -1)
			}
		}
	}
	return nil
}
