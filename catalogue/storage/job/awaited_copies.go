package job

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

// If the purging mover cannot read the other copy, the entry awaits a verification. The node that takes the mover's
// report finds that out, and apply stores it in the entry. The node then lists the copy for the movers of its RSE, and
// eviction counts the entry's bytes as about to be freed. If the node's finding changes, the entry is retried at once.

const (
	// awaitedTime is the time after an entry became due for which it relies on a mover of the other copy. It suffices for
	// movers that run once a day. Then the entry holds back only the evictions that would wait for the same RSEs.
	awaitedTime = 2 * oneDay
	// awaitedLooks is the maximum number of entries that one call of AwaitedCopies examines.
	awaitedLooks = 200
	// overdueLooks is the maximum number of an RSE's entries that a lease of deletions examines for overdue verifications.
	overdueLooks = 100
	// overdueSearches is the maximum number of RSEs for which one lease does so. Further ones evict in a later lease.
	overdueSearches = 20
)

// WaitOf returns what an entry waits for if a mover keeps it now.
func WaitOf(v kv.View, e *trash.Entry) (trash.Wait, error) {
	element, err := rse.SharedByID(v, e.RSE)
	if err != nil {
		return 0, err
	}
	c, err := loadTrashedCopy(v, e, quickSearch)
	if err != nil {
		return 0, err
	}

	copies, err := c.findLastingCopies(v, element)
	if err != nil {
		return 0, err
	}
	return c.findWait(v, element, copies)
}

// findWait returns what the trashed copy waits for, given its lasting copies. Below feature level 20, it returns the zero value.
func (c *trashedCopy) findWait(v kv.View, element *rse.RSE, copies []*did.Replica) (trash.Wait, error) {
	level, err := kv.FeatureLevel(v)
	if err != nil {
		return 0, err
	}
	if level < kv.Level20 || len(copies) == 0 || awaitsNewCopy(c.Entry, c.file.DID) {
		return trash.AwaitsCopy, nil
	}
	if !c.mayBeProvenByChecksums() {
		return trash.AwaitsOther, nil
	}

	_, now, err := kv.Clock(v)
	if err != nil {
		return 0, err
	}
	if now-c.Expires() > awaitedTime {
		return trash.AwaitsVerify, nil
	}

	for _, r := range copies {
		manual, err := needsManualVerification(v, element, r)
		if err != nil {
			return 0, err
		}
		if !manual {
			return trash.AwaitsMover, nil
		}
	}
	return trash.AwaitsVerify, nil
}

// mayBeProvenByChecksums reports whether a verification can stand in for a comparison of the bytes. It gives a file
// without checksums its first ones.
func (c *trashedCopy) mayBeProvenByChecksums() bool {
	return c.trustsChecksums() || !c.file.HasChecksum()
}

// needsManualVerification reports whether the replica r counts for a purge at an RSE only after a person has verified it.
// No mover reads a tape for a purge.
func needsManualVerification(v kv.View, purgedAt *rse.RSE, r *did.Replica) (bool, error) {
	element, err := rse.SharedByID(v, r.RSE)
	if err != nil {
		return false, err
	}
	if element.Type != rse.TypeTape {
		return false, nil
	}

	protection, err := purgedAt.Protection(v)
	return !countsByArrival(protection, element, r), err
}

// countsByArrival reports whether the replica r at element is on a tape, and needs no verification for a purge at an RSE
// with a protection.
func countsByArrival(protection rse.Protection, element *rse.RSE, r *did.Replica) bool {
	return protection == rse.UntilDeleted && element.Type == rse.TypeTape && r.WasCheckedOnArrival(element)
}

// findOverdueRSEs returns the disks whose movers have not verified the copies that the entries at an RSE await, although
// awaitedTime has passed. Apply uses it since feature level 20.
func (l *deletionLease) findOverdueRSEs(element *rse.RSE) (map[uint32]bool, error) {
	overdue, looks := map[uint32]bool{}, overdueLooks
	for e, err := range trash.AwaitingAfter(l.v, element.ID, nil) {
		if err != nil {
			return nil, err
		}
		if looks--; looks < 0 || l.isBudgetSpent() {
			break
		}
		if err := l.addOverdueRSEs(overdue, e); err != nil {
			return nil, err
		}
	}
	return overdue, nil
}

func (l *deletionLease) addOverdueRSEs(overdue map[uint32]bool, e *trash.Entry) error {
	if e.Waits() != trash.AwaitsVerify {
		return nil
	}
	file, found, err := did.Load(l.v, e.File)
	if err != nil {
		return err
	}
	if !found {
		return nil
	}

	for i := range file.Replicas {
		r := &file.Replicas[i]
		isLate := l.now-max(e.Expires(), r.WrittenAt()) > awaitedTime && r.Verified < e.Expires()
		if !isLate || overdue[r.RSE] {
			continue
		}

		element, err := rse.SharedByID(l.v, r.RSE)
		if err != nil {
			return err
		}
		if element.Type == rse.TypeTape {
			continue
		}
		if overdue[r.RSE], err = l.copies.IsGood(e.File, r); err != nil {
			return err
		}
	}
	return nil
}

// AwaitedCopy is a replica whose verification lets a mover purge another copy from the trash.
type AwaitedCopy struct {
	did.FullName
	RSE string
}

// AwaitedCopies returns a page of the replicas at some RSEs whose verification a kept entry awaits. It lists no tape.
// cursor is nil for the first page, and next is nil after the last one. A page can be empty.
func AwaitedCopies(v kv.View, at []*rse.RSE, cursor []byte) (found []AwaitedCopy, next []byte, _ error) {
	readable := map[uint32]string{}
	for _, element := range at {
		if element.Type != rse.TypeTape {
			readable[element.ID] = element.Name
		}
	}

	all, err := kv.Collect(rse.AllShared(v))
	if err != nil {
		return nil, nil, err
	}
	slices.SortFunc(all, func(a, b *rse.RSE) int { return cmp.Compare(a.ID, b.ID) })

	looks := awaitedLooks
	for _, element := range all {
		for e, err := range trash.AwaitingAfter(v, element.ID, cursor) {
			if err != nil {
				return nil, nil, err
			}
			copies, err := findAwaitedCopies(v, e, element, readable)
			if err != nil {
				return nil, nil, err
			}

			found = append(found, copies...)
			looks--
			if looks == 0 {
				return found, e.DueKey(), nil
			}
		}
	}
	return found, nil, nil
}

// findAwaitedCopies returns the unverified copies that could release an entry, at the RSEs whose names are in readable.
func findAwaitedCopies(v kv.View, e *trash.Entry, element *rse.RSE, readable map[uint32]string) (found []AwaitedCopy, _ error) {
	c, err := loadTrashedCopy(v, e, quickSearch)
	if err != nil {
		return nil, err
	}
	copies, err := c.findLastingCopies(v, element)
	if err != nil {
		return nil, err
	}

	for _, r := range copies {
		if readable[r.RSE] == "" || c.isVerifiedSinceDue(r) {
			continue
		}
		name, err := did.NameOf(v, kv.ScopeNames{}, c.file.ref)
		if err != nil {
			return nil, err
		}
		found = append(found, AwaitedCopy{name, readable[r.RSE]})
	}
	return found, nil
}
