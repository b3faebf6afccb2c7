package invariants

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/internal/catalogue/rseindex"
)

// rseIndexCheck returns a check for one table of the index that lists files by RSE: each entry must name an
// existing replica. The index is built gradually, so the check skips files that the build has not reached yet.
func (c *invariants) rseIndexCheck(table byte) func(key, value []byte) {
	return func(key, value []byte) {
		entries := mustGet(rseindex.Entries(append([]byte{table}, key...), value))
		require(len(entries) > 0, "the run is empty")
		for _, entry := range entries {
			id, rest := mustGet2(kv.ParseID([]byte(entry)))
			ref := mustGet(kv.ParseRef(rest))
			if mustGet(kv.IndexCovers(c.v, did.Key(ref))) {
				_, there := mustGet(did.MustLoad(c.v, ref)).Replica(id)
				require(there, "file %d:%s is not there", ref.Scope, ref.Name)
			}
		}
	}
}

// checkRSELock checks an entry in the index that lists dataset locks by RSE. The lock must exist and include the
// RSE under which it is listed.
func (c *invariants) checkRSELock(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	lock := append([]byte{kv.TableDatasetLock}, rest...)
	record, found := mustGet2(c.v.Get(lock))
	require(found && slices.Contains(mustGet(rule.ParseDatasetLock(lock, record)).RSEs, id), "no such lock is at the RSE")
	requireCanonical(value, nil)
}

// checkLockIndexed checks that a dataset lock is in the index of each of its RSEs.
func (c *invariants) checkLockIndexed(key, value []byte) {
	if lock := append([]byte{kv.TableDatasetLock}, key...); mustGet(kv.IndexCovers(c.v, lock)) {
		for _, id := range mustGet(rule.ParseDatasetLock(lock, value)).RSEs {
			c.requireValue(append(kv.IDKey(kv.TableRSELock, id), key...), nil, "the index of locks by RSE")
		}
	}
}
