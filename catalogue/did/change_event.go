package did

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// ReplicaChange returns the event of a replica that is added, changed or deleted.
func ReplicaChange(kind changes.Kind, ref kv.Ref, rse string, r *Replica) changes.Change {
	c := changes.Change{Kind: kind, Ref: ref, RSE: rse}
	if kind == changes.ReplicaDeleted {
		c.Old = changes.StateText(byte(r.State))
		return c
	}
	c.New, c.Path, c.Tombstone = changes.StateText(byte(r.State)), r.Path, r.Tombstone
	return c
}

// Added returns the event of a new DID.
func Added(ref kv.Ref, d *DID) changes.Change {
	c := changes.Change{Kind: changes.DIDAdded, Ref: ref, DID: d.Type}
	if d.Type == command.TypeFile {
		c.Bytes, c.Adler32, c.MD5, c.SHA256 = d.Bytes, d.Adler32, d.MD5, d.SHA256
		return c
	}
	c.Monotonic, c.OwnerID = d.Monotonic, d.Account
	return c
}
