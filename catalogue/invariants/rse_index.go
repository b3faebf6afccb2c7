package invariants

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseindex"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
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

// checkRSELock checks an entry in the index that lists dataset locks by RSE and dataset.
func (c *invariants) checkRSELock(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	c.requireLockAt(id, append([]byte{kv.TableDatasetLock}, rest...))
	requireCanonical(value, nil)
}

// checkRSERule checks an entry in the index that lists dataset locks by RSE and rule.
func (c *invariants) checkRSERule(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	number, dataset := mustGet2(kv.ParseNumber(rest))
	c.requireLockAt(id, kv.AppendNumber(kv.AppendRef0([]byte{kv.TableDatasetLock}, mustGet(kv.ParseRef(dataset))), number))
	requireCanonical(value, nil)
}

// requireLockAt checks that the dataset lock with a key exists, and includes an RSE.
func (c *invariants) requireLockAt(id uint32, lock []byte) {
	record, found := mustGet2(c.v.Get(lock))
	require(found && slices.Contains(mustGet(rule.ParseDatasetLock(lock, record)).RSEs, id), "no such lock is at the RSE")
}

// checkLockIndexed checks that a dataset lock is in the indexes of each of its RSEs.
func (c *invariants) checkLockIndexed(key, value []byte) {
	if lock := append([]byte{kv.TableDatasetLock}, key...); mustGet(kv.IndexCovers(c.v, lock)) {
		l := mustGet(rule.ParseDatasetLock(lock, value))
		for _, id := range l.RSEs {
			c.requireValue(append(kv.IDKey(kv.TableRSELock, id), key...), nil, "the index of locks by RSE")
			c.requireValue(kv.AppendRef(kv.AppendNumber(kv.IDKey(kv.TableRSERule, id), l.Rule), l.Dataset), nil, "the index of locks by RSE and rule")
		}
	}
}
