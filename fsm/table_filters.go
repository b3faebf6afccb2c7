package fsm

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// assumedKeyBytes is a low estimate of the space that a key and its value take in a table file. It stands in for
// Pebble's count of a file's keys, which is loaded in the background after a start.
const assumedKeyBytes = 8

// filtersFitCache reports whether the Bloom filters of all table files with DIDs need at most half of the block cache.
// A filter that is not cached is read whole, which costs far more than the one data block that it saves (DESIGN.md).
// The function reads no file.
func filtersFitCache(db *pebble.DB, cacheBytes int64) bool {
	levels, err := db.SSTables(pebble.WithKeyRangeFilter([]byte{kv.TableDID}, []byte{kv.TableDID + 1}))
	if err != nil {
		return false // reads are correct without the filters
	}

	var keys uint64
	for _, tables := range levels {
		for _, table := range tables {
			if counted := table.TableStats.NumEntries; counted > 0 {
				keys += counted
			} else {
				keys += table.Size / assumedKeyBytes
			}
		}
	}

	return int64(keys*bloomBitsPerKey/8) <= cacheBytes/2
}
