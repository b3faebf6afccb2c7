package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// relocate moves the stuck locks of a rule on the file to RSEs that have none yet. A lock stays where it is, to be tried again there, if the rule allows no other
// RSE. As in Rucio, only the grouping NONE lets a file leave the others.
func (f *lockedFile) relocate(r *Rule) error {
	if found, err := f.hasSource(r); err != nil || !found { // a copy would fail anywhere
		return err
	}
	var stuck []uint32
	for i := range f.d.Replicas {
		if replica := &f.d.Replicas[i]; replica.LockedBy(r.Number) && command.LockOf(replica.State) == command.LockStuck {
			stuck = append(stuck, replica.RSE)
		}
	}
	for _, from := range stuck {
		to, err := f.alternative(r)
		if err != nil || to == nil {
			return err
		}
		if err := f.lock(r, to); err != nil {
			return err
		}
		i, _ := f.d.Replica(from)
		if err := f.release(i, r.Number, r); err != nil {
			return err
		}
	}
	return nil
}

// alternative chooses an RSE for one more copy of the file. It returns nil if the rule allows none.
func (f *lockedFile) alternative(r *Rule) (*rse.RSE, error) {
	if f.immobile[r.Number] {
		return nil, nil
	}
	all, err := f.chooserOf(r)
	if err != nil {
		f.immobile[r.Number] = true
		return nil, unlessRefused(err)
	}
	others := &chooser{copies: 1, account: r.Account, allowance: all.allowance, view: all.view}
	for _, one := range all.candidates {
		if i, found := f.d.Replica(one.ID); !found || !f.d.Replicas[i].LockedBy(r.Number) {
			others.candidates = append(others.candidates, one)
		}
	}
	chosen, err := others.choose(fileUnit(f.ref, f.d), r.ID)
	if err != nil {
		return nil, unlessRefused(err)
	}
	return rse.SharedByID(f.tx, chosen[0])
}

// unlessRefused returns an error of the store, and nil for a refusal.
func unlessRefused(err error) error {
	if command.CodeOf(err) == command.CodeInternal {
		return err
	}
	return nil
}
