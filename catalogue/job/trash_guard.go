package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/trash"
)

// keptReason is the error of an entry that the purge must keep.
const keptReason = "not purged: the file is still wanted, and has no good copy on a storage that a mover has seen within the hour"

// purgeGuard decides which stored files the purge must keep, unless an account empties them from the trash.
type purgeGuard struct{ did.CopySearch }

func newPurgeGuard(v kv.View, now int64) *purgeGuard {
	return &purgeGuard{did.CopySearch{View: v, Now: now, Trusts: did.Unsuspected, Looks: otherLooks}}
}

// isWanted reports whether a rule locks a file, or a replica has no tombstone. Unvouched and adopted
// replicas do not count. A file that awaits a good copy is wanted too.
func isWanted(d *did.DID) bool {
	return d.BadSince != 0 || slices.ContainsFunc(d.Replicas, func(r did.Replica) bool {
		return len(r.Locks) > 0 || r.Tombstone == 0 && r.Claimant == 0 && !r.Adopted
	})
}

// lacksCopy reports whether a file has no good copy on a storage that is known to be there. A replica that is being
// deleted is not good, so two purges never rely on each other's copy.
func (g *purgeGuard) lacksCopy(ref kv.Ref, d *did.DID) (bool, error) {
	for i := 0; i < len(d.Replicas) && g.Looks > 0; i++ {
		r := &d.Replicas[i]
		if !r.IsSource() {
			continue
		}
		good, err := g.IsGood(ref, r)
		if good {
			good, err = rse.IsPresent(g.View, r.RSE, g.Now)
		}
		if err != nil || good {
			return false, err
		}
	}
	return true, nil
}

// keeps reports whether the purge must keep the stored files of a DID.
func (g *purgeGuard) keeps(ref kv.Ref, d *did.DID) (bool, error) {
	if !isWanted(d) {
		return false, nil
	}
	return g.lacksCopy(ref, d)
}

// keepsEntry is keeps for a file in the trash. A lost file has no locks any more, but what was trashed before
// the loss stays too: even a replica that was not available may have had the last intact copy.
func (g *purgeGuard) keepsEntry(e *trash.Entry) (bool, error) {
	if e.File.Name == "" {
		return false, nil
	}
	d, found, err := did.Load(g.View, e.File)
	if err != nil || !found {
		return false, err
	}
	isBad := e.Release.Cause == command.DeletedAsBad
	if !d.Lost || !e.IsReplica() || isBad && e.Task == trash.TaskConfirm { // a new entry has no snapshot yet
		return g.keeps(e.File, d)
	}
	if isBad {
		if was, err := trash.LoadSnapshot(g.View, e.ID); err != nil || was.DID.Lost {
			return false, err
		}
	}
	return g.lacksCopy(e.File, d)
}

// isDueAtOnce reports whether a deleted file need not wait in the trash: the RSE keeps no files there, or
// has evicted the replica to free space. A deletion caused only by a mover's --greedy flag still waits.
func isDueAtOnce(element *rse.RSE, cause command.DeletionCause) bool {
	return element.TrashDays() == 0 || cause == command.DeletedForSpace || cause == command.DeletedFromCache && isGreedy(element)
}
