package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// RefillReplica records that a file has returned from the trash of an RSE where it has a replica without data.
// restored is the replica that the restore would otherwise have added. The existing replica keeps its locks.
func RefillReplica(tx changes.Tx, at kv.Stamp, element *rse.RSE, file kv.Ref, restored *did.Replica) error {
	edits := NewReplicaEdits(tx, at)
	found, _, err := edits.FindRef(element, file)
	if err != nil {
		return err
	}
	marks, err := kv.Reached(tx, kv.Level15)
	if err != nil {
		return err
	}
	edits.SetState(found, restored.State)
	edits.setPath(found, restored.Path)
	r := found.Replica
	r.Vouch()
	r.Registrant, r.Adopted, r.Written, r.Changed = restored.Registrant, restored.Adopted, restored.Written, restored.Changed
	r.Tombstone, r.Release = restored.Tombstone, did.Release{}
	if len(r.Locks) > 0 { // these rules have not made the copy, so they only borrow it
		r.Borrowed, r.Returns, r.Tombstone = true, restored.Tombstone, 0
		r.Substitute = marks && restored.Tombstone == 0
	}
	return edits.Write(tx)
}
