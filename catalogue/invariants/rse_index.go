package invariants

import (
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

// checkRSELock checks an entry in the index that lists dataset locks by RSE and dataset.
func (c *invariants) checkRSELock(key, value []byte) {
	_, rest := mustGet2(kv.ParseID(key))
	requireAmong(c.indexKeysOfLock(append([]byte{kv.TableDatasetLock}, rest...)), kv.TableRSELock, key, value)
}

// checkRSERule checks an entry in the index that lists dataset locks by RSE and rule.
func (c *invariants) checkRSERule(key, value []byte) {
	_, rest := mustGet2(kv.ParseID(key))
	number, dataset := mustGet2(kv.ParseNumber(rest))
	lock := kv.AppendNumber(kv.AppendRef0([]byte{kv.TableDatasetLock}, mustGet(kv.ParseRef(dataset))), number)
	requireAmong(c.indexKeysOfLock(lock), kv.TableRSERule, key, value)
}

// checkLockIndexed checks that a dataset lock is in the indexes of each of its RSEs.
func (c *invariants) checkLockIndexed(key, _ []byte) {
	if lock := append([]byte{kv.TableDatasetLock}, key...); mustGet(kv.IndexCovers(c.v, lock)) {
		for _, index := range c.indexKeysOfLock(lock) {
			c.requireValue(index, nil, "an index of locks by RSE")
		}
	}
}

// indexKeysOfLock returns the index keys of the dataset lock that is stored under a key. The lock must exist.
func (c *invariants) indexKeysOfLock(key []byte) [][]byte {
	record, found := mustGet2(c.v.Get(key))
	require(found, "the lock does not exist")
	l := mustGet(rule.ParseDatasetLock(key, record))
	return l.IndexKeys()
}
