package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// This file finds the replicas that could replace a file in the trash of an RSE that keeps last copies. It only reads.
// Apply uses only searchLastingCopies, for the deletion of an RSE, so a change to that search needs a feature level.

// retryLooks is the maximum number of kept entries of each kind that a node examines for new evidence when a mover asks for jobs.
const retryLooks = 500

// trashedCopy is a trash entry with the records that say which file it is a copy of.
type trashedCopy struct {
	*trash.Entry
	// was is the file's record at the deletion, with only this replica. It is nil unless the entry is a replica.
	was *did.DID
	// file is the file under its present name, or nil.
	file *presentFile
}

func loadTrashedCopy(v kv.View, e *trash.Entry, effort searchEffort) (c trashedCopy, err error) {
	c.Entry = e
	if e.IsReplica() {
		s, err := trash.LoadSnapshot(v, e.ID)
		if err != nil {
			return c, err
		}
		c.was = s.DID
	}
	c.file, err = findPresentFile(v, e.File, c.fileCreated(), effort)
	return c, err
}

// fileCreated returns the log time at which the entry's file was created, which tells it from other files with its
// name. It is 0 if the stored file is not known to belong to any.
func (c *trashedCopy) fileCreated() int64 {
	if c.was != nil {
		return c.was.Created
	}
	return c.SupersededCopyOf
}

// isSuperseded reports whether the trashed copy was declared bad, replaced, or withdrawn for an accepted edit, so that
// the recorded content of c.file takes its place. c.file must then be the same file, and have a checksum.
func (c *trashedCopy) isSuperseded() bool {
	givenUp := c.SupersededCopyOf != 0 || c.Release.Cause == command.DeletedAsOutdated
	switch f := c.file; {
	case !givenUp || !f.HasChecksum():
		return false
	case c.IsBadCopy() && c.Bytes != f.Bytes: // another file may have taken the replica's path
		return false
	case f.former != nil:
		sums := did.ChecksumsOf(f.former)
		return f.former.Bytes == f.Bytes && sums.SharesKindWith(f.DID) && !sums.Contradict(f.DID)
	default:
		return f.Created == c.fileCreated()
	}
}

// trustsChecksums reports whether the checksums of c.file may stand in for a comparison of the bytes. An Adler-32 does
// not tell a file from a later one with its name, because small files of one size often share it.
func (c *trashedCopy) trustsChecksums() bool {
	f := c.file
	if f.MD5 != "" || f.SHA256 != "" {
		return true
	}
	return f.Adler32 != "" && (f.former != nil || f.Created == c.fileCreated())
}

// mayEqualFile reports whether the records allow that the trashed copy has the content of c.file. A mover does not read
// a copy on a tape, so there the records must show it.
func (c *trashedCopy) mayEqualFile(onTape bool) bool {
	sums := did.Checksums{Adler32: c.Adler32, MD5: c.MD5, SHA256: c.SHA256}
	if c.Bytes != c.file.Bytes || sums.Contradict(c.file.DID) {
		return false
	}
	return !onTape || c.trustsChecksums() && sums.HasStrongKindOf(c.file.DID) && !c.was.Replicas[0].Changed
}

// mayBeReplaced reports whether the recorded content of c.file may take the place of the trashed copy at an RSE. That of
// a withdrawn file may not, because it is not yet known which content it will have.
func (c *trashedCopy) mayBeReplaced(element *rse.RSE) bool {
	if c.file == nil || c.file.Withdrawn {
		return false
	}
	return c.isSuperseded() || c.mayEqualFile(element.Type == rse.TypeTape)
}

// findLastingCopies returns the good and lasting replicas whose recorded content may replace the trashed copy.
func (c *trashedCopy) findLastingCopies(v kv.View, element *rse.RSE) ([]*did.Replica, error) {
	return c.searchLastingCopies(&did.CopySearch{View: v, Since: c.Deleted, Trusts: did.Unsuspected, Looks: otherLooks}, element)
}

// searchLastingCopies is findLastingCopies within the budget of a search.
func (c *trashedCopy) searchLastingCopies(search *did.CopySearch, element *rse.RSE) (found []*did.Replica, _ error) {
	if !c.mayBeReplaced(element) {
		return nil, nil
	}
	for i := 0; i < len(c.file.Replicas) && len(found) < maxOthers; i++ {
		r := &c.file.Replicas[i]
		counts, err := search.IsGood(c.file.ref, r)
		if counts {
			counts, err = isLasting(search.View, element, r)
		}
		if err != nil {
			return nil, err
		}
		if counts {
			found = append(found, r)
		}
	}
	return found, nil
}

// isLasting reports whether the replica r may take the place of a copy in the trash of an RSE. Rules do not count,
// because they can end. If that RSE does not keep last copies, the result only labels the entry in lists, and any
// replica without a tombstone counts too.
func isLasting(v kv.View, trashedAt *rse.RSE, r *did.Replica) (bool, error) {
	keeps, err := trashedAt.KeepsLastCopies(v)
	if err != nil {
		return false, err
	}
	if !keeps && r.Tombstone == 0 {
		return true, nil
	}

	// Apply counts a volatile RSE below feature level 20, but a purge need not wait for that level.
	element, err := rse.SharedByID(v, r.RSE)
	if err != nil {
		return false, err
	}
	if element.Volatile {
		return false, nil
	}
	return trashedAt.ReliesOn(v, r.RSE)
}

// describeLasting returns the terms for the purge of an entry at an RSE that keeps last copies.
func (c *trashedCopy) describeLasting(v kv.View, element *rse.RSE) (*Remaining, error) {
	copies, err := c.findLastingCopies(v, element)
	if err != nil {
		return nil, err
	}
	if len(copies) == 0 {
		return &Remaining{KeepsLastCopies: true}, nil
	}
	remaining, err := describeRemaining(v, c.file, copies)
	if err != nil {
		return nil, err
	}
	remaining.KeepsLastCopies, remaining.Superseded, remaining.OnTape = true, c.isSuperseded(), element.Type == rse.TypeTape

	protection, err := element.Protection(v)
	if err != nil {
		return nil, err
	}
	for i, r := range copies {
		other, err := rse.SharedByID(v, r.RSE)
		if err != nil {
			return nil, err
		}
		isChecked := c.isVerifiedSinceDue(r) || countsByArrival(protection, other, r)
		remaining.Copies[i].Verified = c.trustsChecksums() && isChecked
	}
	return remaining, nil
}

// isVerifiedSinceDue reports whether a verify or a scrub has read the replica r since the trashed copy became due.
func (c *trashedCopy) isVerifiedSinceDue(r *did.Replica) bool {
	// The arrival of a copy marks it and its source as verified too.
	byArrival := slices.ContainsFunc(c.file.Replicas, func(other did.Replica) bool { return other.WrittenAt() == r.Verified })
	return r.Verified >= c.Expires() && r.Verified > r.WrittenAt() && !byArrival
}

// MayBeLastCopy reports whether a purge of a trash entry may destroy the last copy of its content: the catalogue knows
// no good and lasting replica that replaces it, or a mover has kept the file.
func MayBeLastCopy(v kv.View, e *trash.Entry, element *rse.RSE) (bool, error) {
	if e.IsKept() || e.IsHeld() {
		return true, nil
	}
	c, err := loadTrashedCopy(v, e, quickSearch)
	if err != nil {
		return false, err
	}
	copies, err := c.findLastingCopies(v, element)
	return len(copies) == 0, err
}

// FindRetries returns the ids of kept entries at some RSEs that need not wait for the end of their pause: a lasting
// copy has arrived or was verified since the last attempt, the entry waits for something else than it has recorded, or
// the RSE no longer keeps last copies. Entries that await a verification come first, so that no last copies hide them.
func FindRetries(v kv.View, elements []*rse.RSE) (ids []uint64, _ error) {
	if len(elements) == 0 {
		return nil, nil
	}
	for _, awaiting := range [...]bool{true, false} {
		found, err := findRetriesOfKind(v, elements, awaiting)
		if err != nil {
			return nil, err
		}
		ids = append(ids, found...)
	}
	return ids[:min(len(ids), retryLooks)], nil
}

func findRetriesOfKind(v kv.View, elements []*rse.RSE, awaiting bool) (ids []uint64, _ error) {
	revision, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}

	looks := retryLooks
	for _, element := range rotateRSEs(kv.Stamp{Revision: revision}, elements) {
		for e, err := range trash.KeptOfKind(v, element.ID, awaiting, now+1, now+oneDay) {
			if err != nil {
				return nil, err
			}
			if looks--; looks < 0 {
				return ids, nil
			}
			if retry, err := hasNewEvidence(v, e, element); err != nil {
				return nil, err
			} else if retry && e.Lease == 0 {
				ids = append(ids, e.ID)
			}
		}
	}
	return ids, nil
}

func hasNewEvidence(v kv.View, e *trash.Entry, element *rse.RSE) (bool, error) {
	protection, err := element.Protection(v)
	if err != nil {
		return false, err
	}
	if !e.NeedsOtherCopy(protection) {
		return true, nil
	}

	c, err := loadTrashedCopy(v, e, quickSearch)
	if err != nil {
		return false, err
	}
	copies, err := c.findLastingCopies(v, element)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(copies, func(r *did.Replica) bool { return max(r.Created, r.Verified) > e.Tried }) {
		return true, nil
	}

	if e.Waits() == trash.AwaitsOther { // only the mover knows that reason
		return false, nil
	}
	wait, err := c.findWait(v, element, copies)
	return wait != e.Waits(), err
}
