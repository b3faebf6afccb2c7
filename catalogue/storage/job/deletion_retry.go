package job

import (
	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// deletionRetryDelay is the delay before a failed deletion is retried, in microseconds.
const deletionRetryDelay int64 = 10 * 60 * 1_000_000

// failDeletion schedules the retry of a replica's failed deletion. If rules lock the file and it has no other good
// copy any more, the replica instead becomes available again, so that the rules can copy from it. It stays marked
// for deletion (obsolete), and is deleted once another copy is good. This exception applies only if the deletion
// relied on another replica to keep the data. Since feature level 10, Replica.Survivor records that other replica.
func failDeletion(edits *catalogue.ReplicaEdits, copies *did.CopySearch, job *command.Job, r catalogue.EditedReplica) error {
	if r.Replica.Survivor != 0 && !r.Replica.Unproven && r.Replica.Claimant == 0 && r.File().IsLocked() && copies.Looks > 0 {
		scope, _, err := new(did.ScopeIDs).Find(copies.View, job.Scope)
		if err != nil {
			return err
		}
		good, err := copies.HasOther(kv.Ref{Scope: scope, Name: job.Name}, r.File(), r.Replica.RSE)
		if err != nil {
			return err
		}
		if !good && copies.Looks > 0 {
			edits.SetState(r, command.StateAvailable)
			r.Replica.Tombstone, r.Replica.Survivor = did.Obsolete, 0
			return nil
		}
	}
	r.Replica.Tombstone, r.Replica.Leased = copies.Now+deletionRetryDelay, false
	edits.Touch(r)
	return nil
}
