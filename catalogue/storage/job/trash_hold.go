package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
)

const heldReason = "not purged: a restore found equal content at its path; check that file on the storage itself, and then run dapple trash empty; " +
	"if it is missing, run dapple replica bad, and restore again"

// holdDuplicate keeps an entry for a file that its restore has left in the trash. The equal content at its path may
// have come from a server's cache, and so may the copy that a purge would read.
//
// Clients wait for the id of a restored entry to vanish, so a replica's entry gets the revision of the restore as its
// new id. The restore of any other file has no revision of its own.
func holdDuplicate(tx kv.Writer, at kv.Stamp, e *trash.Entry) error {
	held := *e
	held.Task, held.Lease, held.Until, held.Tried = trash.TaskNone, 0, 0, 0
	held.Keep, held.Error = trash.UntilEmptied, heldReason
	if !e.IsReplica() {
		return trash.Put(tx, &held)
	}
	restored, err := did.MustLoad(tx, e.File)
	if err != nil {
		return err
	}
	snapshot, err := trash.LoadSnapshot(tx, e.ID)
	if err != nil {
		return err
	}
	if err := trash.Delete(tx, e); err != nil {
		return err
	}
	i, _ := restored.Replica(e.RSE)
	held.ID, held.Deleted = restored.Replicas[i].Revision, at.Time // entries are ordered by both
	tx.Put(trash.SnapshotKey(held.ID), trash.AppendSnapshot(nil, snapshot))
	return trash.Put(tx, &held)
}
