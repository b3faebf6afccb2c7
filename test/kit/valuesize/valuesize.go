// Package valuesize lets tests find a table whose values grow with the input. Pebble never splits a value, and a scan or
// a compaction holds one block of each of several dozen table files, so large values can exhaust a node's memory.
package valuesize

import (
	"cmp"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const usualBound = 256 << 10

// bounds has the tables whose values may exceed usualBound.
var bounds = map[byte]int{
	// A chunk has 1,024 names of up to 1 KiB.
	kv.TableIndexQueue: 1100 << 10,
	// An RSE has up to 256 protocols of 5 KB, and as many attributes.
	kv.TableRSE: 2 << 20,
	// A file has a path of up to 4 KiB for each replica. This bound is for 250 RSEs.
	kv.TableDID: 1 << 20,
	// A snapshot has the names of 1,000 datasets, and the metadata of its file.
	kv.TableTrashSnapshot: 1200 << 10,
}

// Check returns an error if a value is too large for its table, and the store v has feature level 16 or later.
func Check(v kv.View, key, value []byte) error {
	if len(value) <= usualBound {
		return nil
	}
	reached, err := kv.Reached(v, kv.Level16)
	if err != nil {
		return err
	}
	if bound := cmp.Or(bounds[key[0]], usualBound); reached && len(value) > bound {
		return fmt.Errorf("table %#02x, key %.60q: the value has %d bytes, and the table's bound is %d", key[0], key[1:], len(value), bound)
	}
	return nil
}
