package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// KeptReason has the facts from which a node tells an account what would release a kept entry.
type KeptReason struct {
	// Awaited is the RSE of the copy whose verification would release the entry, or nil. Name is the name of that copy.
	Awaited *rse.RSE
	Name    did.FullName
	// LacksCopy is set if no other copy counts. Uncounted is then an RSE whose good copy does not count, or nil.
	LacksCopy bool
	Uncounted *rse.RSE
	// Damaged is an RSE whose copy does not count because it is bad or suspicious, or nil.
	Damaged *rse.RSE
}

// ExplainKept returns why an entry at an RSE is kept. It prefers a copy that a mover can verify to one on a tape.
func ExplainKept(v kv.View, e *trash.Entry, element *rse.RSE) (reason KeptReason, _ error) {
	c, err := loadTrashedCopy(v, e, quickSearch)
	if err != nil {
		return reason, err
	}
	copies, err := c.findLastingCopies(v, element)
	if err != nil {
		return reason, err
	}

	if len(copies) == 0 {
		reason.LacksCopy = true
		if !c.mayBeReplaced(element) {
			return reason, nil
		}
		if reason.Uncounted, err = findUncounted(v, element, c.file.ref, c.file.DID); err != nil {
			return reason, err
		}
		reason.Damaged, err = findDamaged(v, c.file.ref, c.file.DID)
		return reason, err
	}
	if e.Waits() == trash.AwaitsOther || !c.mayBeProvenByChecksums() {
		return reason, nil
	}

	for _, r := range slices.DeleteFunc(copies, c.isVerifiedSinceDue) {
		if reason.Awaited, err = rse.SharedByID(v, r.RSE); err != nil {
			return reason, err
		}
		if reason.Awaited.Type != rse.TypeTape {
			break
		}
	}
	reason.Name, err = did.NameOf(v, kv.ScopeNames{}, c.file.ref)
	return reason, err
}

// findUncounted returns another RSE that has a good copy of a file, or nil. The caller knows that no copy counts.
func findUncounted(v kv.View, element *rse.RSE, ref kv.Ref, d *did.DID) (*rse.RSE, error) {
	search := did.CopySearch{View: v, Trusts: did.Unsuspected, Looks: surveyCopyLooks}
	for i := 0; i < len(d.Replicas) && search.Looks > 0; i++ {
		r := &d.Replicas[i]
		good, err := search.IsGood(ref, r)
		if err != nil {
			return nil, err
		}
		if !good || r.RSE == element.ID {
			continue
		}

		counts, err := isLasting(v, element, r)
		if err != nil {
			return nil, err
		}
		if !counts {
			return rse.SharedByID(v, r.RSE)
		}
	}
	return nil, nil
}

// findDamaged returns an RSE that has a bad or suspicious copy of a file, or nil.
func findDamaged(v kv.View, ref kv.Ref, d *did.DID) (*rse.RSE, error) {
	for i := range d.Replicas[:min(len(d.Replicas), surveyCopyLooks)] {
		r := &d.Replicas[i]
		verdict, err := did.VerdictOn(v, ref, r)
		if err != nil {
			return nil, err
		}
		if verdict == did.Suspect || r.State == command.StateBad {
			return rse.SharedByID(v, r.RSE)
		}
	}
	return nil, nil
}
