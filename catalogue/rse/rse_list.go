package rse

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// All returns every RSE in ascending order of name. Deleted ones are left out.
func All(v kv.View) iter.Seq2[*RSE, error] { return allBy(v, ByID) }

// allShared is like All, but uses the view's cache if there is one. The caller must not modify the RSEs.
func allShared(v kv.View) iter.Seq2[*RSE, error] { return allBy(v, SharedByID) }

func allBy(v kv.View, load func(kv.View, uint32) (*RSE, error)) iter.Seq2[*RSE, error] {
	low := []byte{kv.TableRSEName}
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (*RSE, error) {
		id, _, err := kv.ParseID(value)
		if err != nil {
			return nil, kv.RecordError(err, "name of RSE", string(key[1:]))
		}
		return load(v, id)
	})
}

// AllShared returns the same RSEs as All, maybe from a cache. The caller must not modify them.
func AllShared(v kv.View) iter.Seq2[*RSE, error] { return allShared(v) }
