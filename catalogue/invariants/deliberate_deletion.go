package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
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

// checkDeliberateEntry checks that a marked entry is indexed, and that its file is marked too unless it has left the catalogue.
func (c *invariants) checkDeliberateEntry(e *trash.Entry) {
	if !e.Deliberate {
		return
	}

	require(mustGet(kv.Reached(c.v, kv.Level20)), "it is marked as deleted below feature level 20")
	require(!e.IsHeld(), "it is marked as deleted, and held")
	c.requireValue(e.DeliberateKey(), nil, "the index of deliberate deletions")

	// The saved record tells files apart only by their time of creation, which the commands of one log entry share.
	file, exists := mustGet2(did.Load(c.v, e.File))
	if exists && e.IsReplica() && file.Created < e.Deleted {
		isSameFile := mustGet(trash.LoadSnapshot(c.v, e.ID)).DID.Created == file.Created
		require(!isSameFile || file.Deleted, "it is marked as deleted, and its file is not")
	}
}

func (c *invariants) checkDeliberateIndex(key, value []byte) {
	e := c.trashEntryOf(key)
	require(e.Deliberate, "entry %d is not marked as deleted", e.ID)
	requireAmong([][]byte{e.DeliberateKey()}, kv.TableTrashDeliberate, key, value)
}

// checkFormerDatasets checks that the datasets that an entry remembers exist, so that none is taken for a later one with its name.
func (c *invariants) checkFormerDatasets(e *trash.Entry) {
	for _, key := range e.FormerDatasetKeys() {
		c.requireValue(key, nil, "the index of former datasets")
	}

	for _, ref := range e.FormerDatasets {
		dataset, exists := mustGet2(did.Load(c.v, ref))
		require(exists && dataset.Type == command.TypeDataset, "it remembers %d:%s, which is no dataset", ref.Scope, ref.Name)
	}
}

func (c *invariants) checkFormerDatasetIndex(key, value []byte) {
	requireAmong(c.trashEntryOf(key).FormerDatasetKeys(), kv.TableTrashDataset, key, value)
}

func (c *invariants) checkGUIDIndex(key, value []byte) {
	e := c.trashEntryOf(key)
	require(e.GUID != "", "entry %d has no GUID", e.ID)
	requireAmong([][]byte{e.GUIDKey()}, kv.TableTrashGUID, key, value)
}
