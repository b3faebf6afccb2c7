package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/trash"
)

// keptReason is the error text of a trash entry that is not purged because it may be the file's last intact copy.
const keptReason = "not purged: the file is still wanted, and has no good copy on a storage that a mover has seen within the hour"

// purgeGuard keeps automatic purges from permanently deleting the last copy of a file that is still needed. It does not
// apply to entries that an account empties from the trash.
type purgeGuard struct{ did.CopySearch }

func newPurgeGuard(v kv.View, now int64) *purgeGuard {
	return &purgeGuard{did.CopySearch{View: v, Now: now, Trusts: did.Unsuspected, Looks: otherLooks}}
}

// isWanted reports whether a file is still needed. It is if a rule locks one of its replicas, if a replica has no
// tombstone (a mark for deletion), or if its last good copy was declared bad and the file is not declared lost yet.
// A replica that an untrusted account has supplied counts only if a rule locks it.
func isWanted(d *did.DID) bool {
	return d.BadSince != 0 || slices.ContainsFunc(d.Replicas, func(r did.Replica) bool {
		return len(r.Locks) > 0 || r.Tombstone == 0 && r.Claimant == 0 && !r.Adopted
	})
}

// lacksCopy reports whether a file has no good copy on a storage that is known to be mounted. A replica that is
// being deleted does not count, so two copies of a file are never each destroyed on the grounds that the other
// exists.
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

// keepsFile reports whether a file's copies must not be purged, because the file is still needed and has no other good copy.
func (g *purgeGuard) keepsFile(ref kv.Ref, d *did.DID) (bool, error) {
	if !isWanted(d) {
		return false, nil
	}
	return g.lacksCopy(ref, d)
}

// keepsEntry reports whether a file in the trash must not be deleted permanently, because the file is still needed
// and has no good copy. A file that was declared lost has no locks, so it would not count as needed. Its copies
// that went to the trash before the loss are kept anyway: any of them may be the last intact one, even if it was
// not available.
func (g *purgeGuard) keepsEntry(e *trash.Entry) (bool, error) {
	if e.File.Name == "" {
		return false, nil
	}
	d, found, err := did.Load(g.View, e.File)
	if err != nil || !found {
		return false, err
	}
	isBad := e.Release.Cause == command.DeletedAsBad
	// If a file was declared lost, its bad replica in the trash is protected only if it went there before the loss.
	// The file's record as of that moment shows the order. It is saved with the trash entry only once a mover has
	// confirmed the move to the trash, so until then use the ordinary check.
	if !d.Lost || !e.IsReplica() || isBad && e.Task == trash.TaskConfirm {
		return g.keepsFile(e.File, d)
	}
	if isBad {
		if was, err := trash.LoadSnapshot(g.View, e.ID); err != nil || was.DID.Lost {
			return false, err
		}
	}
	return g.lacksCopy(e.File, d)
}

// isDueAtOnce reports whether a deleted file need not wait in the trash: the RSE's retention time for the trash is
// 0, or the RSE has evicted the replica to free space. A deletion caused only by a mover's --greedy flag still
// waits.
func isDueAtOnce(element *rse.RSE, cause command.DeletionCause) bool {
	return element.TrashDays() == 0 || cause == command.DeletedForSpace || cause == command.DeletedFromCache && isGreedy(element)
}
