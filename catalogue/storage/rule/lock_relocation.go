package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// relocateStuckLocks moves a rule's stuck locks on the file to RSEs where the rule has no lock on it. If the rule allows no
// other RSE, a lock stays and is retried. As in Rucio, this is only for rules with the grouping NONE.
func (f *lockedFile) relocateStuckLocks(r *Rule) error {
	if found, err := f.hasSource(r); err != nil || !found { // without a source replica, a copy to any other RSE would fail too
		return err
	}
	var stuck []uint32
	for i := range f.d.Replicas {
		if replica := &f.d.Replicas[i]; replica.LockedBy(r.Number) && command.LockOf(replica.State) == command.LockStuck {
			stuck = append(stuck, replica.RSE)
		}
	}
	for _, from := range stuck {
		to, err := f.chooseOtherRSE(r)
		if err != nil || to == nil {
			return err
		}
		if err := f.lockReplica(r, to); err != nil {
			return err
		}
		i, _ := f.d.Replica(from)
		if err := f.releaseLock(i, r.Number, r); err != nil {
			return err
		}
	}
	return nil
}

// chooseOtherRSE chooses an RSE for one more copy of the file. It returns nil if the rule allows none.
func (f *lockedFile) chooseOtherRSE(r *Rule) (*rse.RSE, error) {
	if f.immobile[r.Number] {
		return nil, nil
	}
	all, err := f.selector.chooserOf(r)
	if err != nil {
		f.immobile[r.Number] = true
		return nil, ignoreRefusal(err)
	}
	others := &chooser{copies: 1, account: r.Account, allowance: all.allowance, view: all.view}
	for _, one := range all.candidates {
		if i, found := f.d.Replica(one.ID); !found || !f.d.Replicas[i].LockedBy(r.Number) {
			others.candidates = append(others.candidates, one)
		}
	}
	chosen, err := others.chooseRSEs(singleFileGroup(f.ref, f.d), r.ID)
	if err != nil {
		return nil, ignoreRefusal(err)
	}
	element, err := rse.SharedByID(f.tx, chosen[0])
	if err != nil {
		return nil, err
	}
	if checks, err := kv.Reached(f.tx, kv.Level12); err != nil || !checks {
		return element, err
	}
	if obstacle, err := f.obstacleFor(r, element); err != nil || obstacle != "" {
		return nil, err
	}
	return element, nil
}

// ignoreRefusal returns err only if it is an internal error, such as a failure of the store. It returns nil for
// errors by which the catalogue merely rejects an operation.
func ignoreRefusal(err error) error {
	if command.CodeOf(err) == command.CodeInternal {
		return err
	}
	return nil
}
