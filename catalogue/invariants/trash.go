package invariants

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
)

// checkTrashEntry checks that a trash entry is at an existing RSE, and is indexed and counted. If the trashed file was
// a replica, the entry must have a snapshot of the file's records.
func (c *invariants) checkTrashEntry(key, value []byte) {
	id, _ := mustGet2(kv.ParseNumber(key))
	e := mustGet(trash.ParseEntry(id, value))
	requireCanonical(value, trash.AppendEntry(nil, e))
	require(mustGet(rse.ByID(c.v, e.RSE)).Deleted == 0, "RSE %d is deleted", e.RSE)
	require(e.Release.Cause.String() != "", "the cause %d is unknown", e.Release.Cause)
	require(e.Lease == 0 || e.Task != trash.TaskNone, "it has a lease without a task")
	require(!e.IsKept() || e.Task == trash.TaskNone || e.Task == trash.TaskExpire, "it is kept, and has the task %c", e.Task)
	require(mustGet(rse.TrashSizeOf(c.v, e.RSE)).Files > 0, "the trash of RSE %d is counted as empty", e.RSE)
	for _, index := range e.IndexKeys() {
		c.requireValue(index, nil, "an index of the trash")
	}
	if mustGet(kv.IndexCovers(c.v, trash.Key(id))) {
		for _, index := range e.SearchKeys() {
			c.requireValue(index, nil, "the index of the trash by account and rule")
		}
	}
	if e.IsWithdrawn() {
		require(mustGet(kv.Reached(c.v, kv.Level18)), "it is held for a withdrawn file below feature level 18")
		require(mustGet(trash.LoadSnapshot(c.v, id)).DID.Withdrawn, "it is held for a file that was not withdrawn")
		c.requireValue(e.WithdrawnKey(), nil, "the index of withdrawn files")
	}
	c.checkDeliberateEntry(e)
	c.checkFormerDatasets(e)
	if e.GUID != "" {
		c.requireValue(e.GUIDKey(), nil, "the index of GUIDs")
	}
	_, found := mustGet2(c.v.Get(trash.SnapshotKey(id)))
	require(found == e.IsReplica(), "it has a snapshot: %t, and was a replica: %t", found, e.IsReplica())
	if found {
		c.checkLasting(mustGet(trash.LoadSnapshot(c.v, id)).DID)
	}
}

// trashEntryOf returns the trash entry that an index key refers to. The last 8 bytes of the key are the entry's ID.
func (c *invariants) trashEntryOf(key []byte) *trash.Entry {
	id, _ := mustGet2(kv.ParseNumber(key[max(len(key)-8, 0):]))
	e := mustGet(trash.Load(c.v, id))
	require(e != nil, "the trash has no entry %d", id)
	return e
}

func (c *invariants) trashIndexCheck(table byte) func(key, value []byte) {
	return func(key, value []byte) {
		e := c.trashEntryOf(key)
		keys := e.IndexKeys()
		requireAmong(append(e.SearchKeys(), keys[:]...), table, key, value)
	}
}

func (c *invariants) checkWithdrawnIndex(key, value []byte) {
	e := c.trashEntryOf(key)
	require(e.IsWithdrawn(), "entry %d is not held for a withdrawn file", e.ID)
	requireAmong([][]byte{e.WithdrawnKey()}, kv.TableTrashWithdrawn, key, value)
}

// requireAmong checks an index entry. Its value must be empty, and its key must be among keys, the index keys that
// are expected for the record to which it refers.
func requireAmong(keys [][]byte, table byte, key, value []byte) {
	whole := append([]byte{table}, key...)
	require(slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, whole) }), "the entry belongs elsewhere")
	requireCanonical(value, nil)
}

func (c *invariants) checkTrashSize(key, _ []byte) {
	id, _ := mustGet2(kv.ParseID(key))
	stored := mustGet(rse.TrashSizeOf(c.v, id))
	counted := rse.TrashSize{CountedBelow: stored.CountedBelow}
	for _, e := range mustGet(kv.Collect(trash.At(c.v, id))) {
		e.Count(&counted, 1)
	}
	require(stored == counted && counted.Files > 0, "the trash has %+v, not %+v", counted, stored)
}

func (c *invariants) checkTrashSnapshot(key, value []byte) {
	s := mustParse(value, trash.ParseSnapshot, trash.AppendSnapshot)
	require(s.DID.Replicas[0].RSE == c.trashEntryOf(key).RSE, "its replica is at another RSE")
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
