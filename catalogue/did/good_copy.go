package did

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// CopySearch finds out whether files have other copies to rely on: available, vouched for, at an RSE that can be read, and trusted.
type CopySearch struct {
	View kv.View
	// Now is the log time in microseconds.
	Now int64
	// Trusts reports whether what was said about a copy leaves it trusted. It is not asked about copies without reports.
	Trusts func(s *Suspicion) bool
	// Looks is the number of replicas and declarations that may still be read. Once none are left, no copy is found.
	Looks int
	// Adopted lets replicas count whose content may be forged.
	Adopted bool
}

// Unsuspected trusts copies that no client has reported lately, and that no mover has found damaged.
func Unsuspected(s *Suspicion) bool { return s.Reports == 0 && !s.Damaged }

// HasOther reports whether a file has such a copy at another RSE. An adopted replica can rely on another adopted one.
func (c *CopySearch) HasOther(ref kv.Ref, file *DID, but uint32) (bool, error) {
	if i, found := file.Replica(but); found && file.Replicas[i].Adopted && !c.Adopted {
		c.Adopted = true
		defer func() { c.Adopted = false }()
	}
	for i := range file.Replicas {
		r := &file.Replicas[i]
		if r.RSE == but || !r.IsSource() {
			continue
		}
		if good, err := c.isGood(ref, r); err != nil || good || c.Looks <= 0 {
			return good, err
		}
	}
	return false, nil
}

func (c *CopySearch) isGood(ref kv.Ref, r *Replica) (bool, error) {
	c.Looks--
	element, err := rse.SharedByID(c.View, r.RSE)
	if err != nil || !element.AvailableRead || r.Changed || r.Claimant != 0 || r.Adopted && !c.Adopted {
		return false, err
	}
	if element.IsAway() {
		if counts, err := kv.Reached(c.View, kv.Level11); err != nil || counts {
			return false, err
		}
	}
	if r.Verified != 0 { // after the last report
		return true, nil
	}
	reported, err := kv.HasPrefix(c.View, kv.AppendRef0(BadStatePrefix(byte(command.BadStateSuspicious), r.RSE), ref))
	if err != nil || !reported {
		return err == nil, err
	}
	suspicion, err := SuspicionOf(c.View, ref, r, c.Now, &c.Looks)
	return err == nil && c.Looks > 0 && c.Trusts(&suspicion), err
}

// CheckDeletable returns CodeReplicaLocked if rules need a replica that a client wants to have deleted: they lock it or, since
// kv.Level9, it is good, and they lock only copies that were reported as suspicious, or that cannot be read.
func (d *DID) CheckDeletable(v kv.View, now int64, ref kv.Ref, element *rse.RSE, name FullName) error {
	i, _ := d.Replica(element.ID)
	if err := d.Replicas[i].CheckUnlocked(v, name.Scope, name.Name, element.Name); err != nil {
		return err
	}
	if err := d.checkNotHeld(element.ID, now, name, element.Name); err != nil {
		return err
	}
	isKept := func(r Replica) bool { return r.State == command.StateAvailable && len(r.Locks) > 0 }
	if d.Replicas[i].State != command.StateAvailable || !slices.ContainsFunc(d.Replicas, isKept) {
		return nil
	}
	if careful, err := kv.Reached(v, kv.Level9); err != nil || !careful {
		return err
	}
	isGood := func(r *Replica) (bool, error) {
		const looks = 100 // for each copy of many files: reports about one do not hide that the next one is good
		copies := CopySearch{View: v, Now: now, Trusts: Unsuspected, Looks: looks}
		return copies.isGood(ref, r)
	}
	if good, err := isGood(&d.Replicas[i]); err != nil || !good {
		return err
	}
	for j := range d.Replicas {
		if j == i || d.Replicas[j].State != command.StateAvailable {
			continue
		}
		if good, err := isGood(&d.Replicas[j]); err != nil || good {
			return err
		}
	}
	return command.Errorf(command.CodeReplicaLocked, "Replica %s on RSE %s is the last good copy of a file that rules keep: "+
		"the others were reported as suspicious, or are at RSEs that cannot be read. If this one is gone, declare it bad first.", name, element.Name)
}
