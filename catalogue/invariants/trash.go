package invariants

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/internal/catalogue/trash"
)

// trashEntry checks that an entry is at an RSE that exists, is indexed and counted, and has a snapshot if it was a replica.
func (c *invariants) trashEntry(key, value []byte) {
	id, _ := get2(kv.ParseNumber(key))
	e := get(trash.ParseEntry(id, value))
	same(value, trash.AppendEntry(nil, e))
	require(get(rse.ByID(c.v, e.RSE)).Deleted == 0, "RSE %d is deleted", e.RSE)
	require(e.Release.Cause.String() != "", "the cause %d is unknown", e.Release.Cause)
	require(e.Lease == 0 || e.Task != trash.TaskNone, "it has a lease without a task")
	require(get(rse.TrashSizeOf(c.v, e.RSE)).Files > 0, "the trash of RSE %d is counted as empty", e.RSE)
	for _, index := range e.IndexKeys() {
		c.holds(index, nil, "an index of the trash")
	}
	_, found := get2(c.v.Get(trash.SnapshotKey(id)))
	require(found == e.IsReplica(), "it has a snapshot: %t, and was a replica: %t", found, e.IsReplica())
}

// trashEntryOf returns the entry whose ID ends a key.
func (c *invariants) trashEntryOf(key []byte) *trash.Entry {
	id, _ := get2(kv.ParseNumber(key[max(len(key)-8, 0):]))
	e := get(trash.Load(c.v, id))
	require(e != nil, "the trash has no entry %d", id)
	return e
}

func (c *invariants) trashIndex(table byte) func(key, value []byte) {
	return func(key, value []byte) {
		whole, keys := append([]byte{table}, key...), c.trashEntryOf(key).IndexKeys()
		require(slices.ContainsFunc(keys[:], func(k []byte) bool { return bytes.Equal(k, whole) }), "the entry belongs elsewhere")
		same(value, nil)
	}
}

func (c *invariants) trashSize(key, _ []byte) {
	id, _ := get2(kv.ParseID(key))
	var counted rse.TrashSize
	for _, e := range get(kv.Collect(trash.At(c.v, id))) {
		e.Count(&counted, 1)
	}
	stored := get(rse.TrashSizeOf(c.v, id))
	require(stored == counted && counted.Files > 0, "the trash has %+v, not %+v", counted, stored)
}

func (c *invariants) trashSnapshot(key, value []byte) {
	s := parsed(value, trash.ParseSnapshot, trash.AppendSnapshot)
	require(s.DID.Replicas[0].RSE == c.trashEntryOf(key).RSE, "its replica is at another RSE")
}
