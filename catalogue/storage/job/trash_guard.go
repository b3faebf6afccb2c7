package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/custody"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// keptReason is the error text of a trash entry that is not purged because it may be the file's last intact copy.
	keptReason = "not purged: the file is still wanted, and has no good copy on a storage that a mover has seen recently; " +
		"restore the file, or run dapple verify and a mover for its other copies"
	// keptReasonLevel11 is that text at feature level 11.
	keptReasonLevel11 = "not purged: the file is still wanted, and has no good copy on a storage that a mover has seen within the hour"

	// lateSightingLife is the time, in microseconds, for which the sighting of a marker counts if it was made after a
	// trash entry became due. It lets the trash expire between sites whose movers each run once a day.
	lateSightingLife = oneDay + oneDay/24
)

// purgeGuard keeps automatic purges from permanently deleting the last copy of a file that is still needed. It does not
// apply to entries that an account empties from the trash.
type purgeGuard struct {
	did.CopySearch
	// due is the log time at which the trash entry in question became due. It is 0 without an entry, and below
	// feature level 12.
	due int64
}

func newPurgeGuard(v kv.View, now int64) *purgeGuard {
	return &purgeGuard{View: v, Now: now, Trusts: did.Unsuspected, Looks: otherLooks}
}

// isWanted reports whether a file is still needed. It is if a rule locks one of its replicas, if a replica has no
// tombstone (a mark for deletion), or if its last good copy was declared bad and the file is not declared lost yet.
// A lasting file is needed too. A replica that an untrusted account has supplied counts only if a rule locks it.
func isWanted(d *did.DID) bool {
	return d.BadSince != 0 || custody.KeepsLastCopy(d) || slices.ContainsFunc(d.Replicas, func(r did.Replica) bool {
		return len(r.Locks) > 0 || r.Tombstone == 0 && r.Claimant == 0 && !r.Adopted
	})
}

// findCopies returns up to limit good copies of a file on storages that are known to be mounted. A replica that is
// being deleted does not count, so two copies of a file are never each destroyed on the grounds that the other
// exists.
func (g *purgeGuard) findCopies(ref kv.Ref, d *did.DID, limit int) (found []*did.Replica, _ error) {
	for i := 0; i < len(d.Replicas) && g.Looks > 0 && len(found) < limit; i++ {
		r := &d.Replicas[i]
		if !r.IsSource() {
			continue
		}
		good, err := g.IsGood(ref, r)
		if good {
			good, err = g.isMounted(r.RSE)
		}
		if err != nil {
			return nil, err
		}
		if good {
			found = append(found, r)
		}
	}
	return found, nil
}

// isMounted reports whether the marker of an RSE that is not away was seen recently enough, if it has one.
func (g *purgeGuard) isMounted(id uint32) (bool, error) {
	if present, err := rse.IsPresent(g.View, id, g.Now); err != nil || present || g.due == 0 {
		return present, err
	}
	element, err := rse.SharedByID(g.View, id)
	if err != nil {
		return false, err
	}
	seen, err := rse.MarkerSeen(g.View, element)
	return g.due <= seen && seen <= g.Now && g.Now-seen <= lateSightingLife, err
}

// keepsEntry reports whether a file in the trash must not be deleted permanently, because the file is still needed
// and has no good copy. An outdated copy also stays while its path waits for a new copy: without the entry, a mover
// would not move it out of the way.
func (g *purgeGuard) keepsEntry(e *trash.Entry) (bool, error) {
	d, copies, err := g.findCopiesFor(e, 1)
	return d != nil && (len(copies) == 0 || awaitsNewCopy(e, d)), err
}

// awaitsNewCopy reports whether a rule waits for a copy of the file d at the path of the outdated copy e.
func awaitsNewCopy(e *trash.Entry, d *did.DID) bool {
	i, there := d.Replica(e.RSE)
	return e.IsOutdatedAtPath() && there && !d.Replicas[i].IsPresent() && len(d.Replicas[i].Locks) > 0
}

// endPurge deletes an entry whose purge a mover has reported. But if a rule has asked for a copy at the path of an
// outdated copy during the lease, the mover has left the file there, and so the entry stays, unless the mover has
// found no file. It adds its cost in records to *work.
func endPurge(tx kv.Writer, e *trash.Entry, isMissing bool, work *int) error {
	if e.IsOutdatedAtPath() && !isMissing {
		d, found, err := did.Load(tx, e.File)
		if err != nil {
			return err
		}
		if found && awaitsNewCopy(e, d) {
			e.Task, e.Lease, e.Until = trash.TaskNone, 0, 0
			return trash.Put(tx, e)
		}
	}

	search := trash.EntrySearch{View: tx}
	if err := search.MarkFormerNames(tx, e, reportWork-*work); err != nil {
		return err
	}
	*work += search.Work
	return trash.Delete(tx, e)
}

// findCopiesFor returns the file of a trash entry, and up to limit copies on which the entry's purge may rely. The
// file is nil if the purge needs no other copy.
func (g *purgeGuard) findCopiesFor(e *trash.Entry, limit int) (*did.DID, []*did.Replica, error) {
	d, err := loadNeededFile(g.View, e)
	if err != nil || d == nil {
		return nil, nil, err
	}
	if err := g.judgeFor(e); err != nil {
		return nil, nil, err
	}
	copies, err := g.findCopies(e.File, d, limit)
	return d, copies, err
}

// judgeFor makes the guard count the reports and the sightings of markers that concern the purge of an entry.
func (g *purgeGuard) judgeFor(e *trash.Entry) error {
	level12, err := kv.Reached(g.View, kv.Level12)
	if level12 {
		g.Since, g.due = e.Deleted, e.Expires()
		if g.due > g.Now { // only a lack of space makes the entry due
			g.due = e.Deleted + minTimeInTrash
		}
	}
	return err
}

// loadNeededFile returns the file of a trash entry, or nil if the file is no longer needed. A file that was declared
// lost has no locks, so it would not count as needed. Its copies that went to the trash before the loss are kept
// anyway: any of them may be the last intact one, even if it was not available.
func loadNeededFile(v kv.View, e *trash.Entry) (*did.DID, error) {
	if e.File.Name == "" {
		return nil, nil
	}
	d, found, err := did.Load(v, e.File)
	if err != nil || !found {
		return nil, err
	}
	switch isBad := e.Release.Cause == command.DeletedAsBad; {
	case e.Deliberate && d.Deleted:
		return nil, nil
	// If a file was declared lost, its bad replica in the trash is protected only if it went there before the loss.
	// The file's record as of that moment shows the order. It is saved with the trash entry only once a mover has
	// confirmed the move to the trash, so until then use the ordinary check.
	case !d.Lost || !e.IsReplica() || isBad && e.Task == trash.TaskConfirm:
		if !isWanted(d) {
			return nil, nil
		}
	case isBad:
		if was, err := trash.LoadSnapshot(v, e.ID); err != nil || was.DID.Lost {
			return nil, err
		}
	}
	return d, nil
}

// isDueAtOnce reports whether a deleted file need not wait in the trash: the RSE's retention time for the trash is
// 0, or the RSE has evicted the replica to free space. A deletion caused only by a mover's --greedy flag still
// waits.
func isDueAtOnce(element *rse.RSE, cause command.DeletionCause) bool {
	return element.TrashDays() == 0 || cause == command.DeletedForSpace || cause == command.DeletedFromCache && isGreedy(element)
}
