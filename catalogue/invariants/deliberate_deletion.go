package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkDeleted checks the mark of a deliberate deletion. Every attachment must have cleared it.
func (c *invariants) checkDeleted(ref kv.Ref, d *did.DID) {
	if !d.Deleted {
		return
	}

	require(mustGet(kv.Reached(c.v, kv.Level20)), "the file is marked as deleted below feature level 20")
	require(d.Type == command.TypeFile, "a %s is marked as deleted", d.Type)
	require(len(mustGet(did.FirstParents(c.v, ref, d, kv.Ref{}, 1))) == 0, "the file is marked as deleted, and is in a dataset")
}

// checkDeletedBy checks that the statement of a deliberate deletion has its lifetime.
func (c *invariants) checkDeletedBy(ref kv.Ref, d *did.DID) {
	if d.DeletedBy == 0 {
		return
	}

	require(mustGet(kv.Reached(c.v, kv.Level20)), "the lifetime is a deliberate deletion below feature level 20")
	mustGet(kv.AccountName(c.v, d.DeletedBy))
	_, hasLifetime := mustGet2(did.ExpiryOf(mustGet(did.LoadMetadata(c.v, ref, d))))
	require(hasLifetime, "the deliberate deletion has no lifetime")
}
