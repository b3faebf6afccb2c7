package invariants

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// keptBytes bounds the size of a view's cache. At the limit, the view clears the cache.
const keptBytes = 1 << 20

// view reads the catalogue for the consistency check, and caches the reads that the check repeats for every file:
// the records of the file's scope, RSEs and dataset, and the key ranges that are empty.
type view struct {
	store kv.View
	// gaps caches, for each table, the last key range found to be empty, so that reads in that range skip the
	// store.
	gaps      [256]gap
	recent    map[string][]byte // cached records, by key
	bytes     int               // size of the cached records
	reference kv.ReferenceCache
}

// gap is a range [low, high) without keys.
type gap struct{ low, high []byte }

func newView(store kv.View) *view { return &view{store: store, recent: map[string][]byte{}} }

// ReferenceCache returns this view's own cache of decoded accounts, scopes and RSEs. It is not shared, because the
// invariant check must read the stored records, not values that other code has cached.
func (v *view) ReferenceCache() *kv.ReferenceCache { return &v.reference }

// Get implements kv.View.
func (v *view) Get(key []byte) ([]byte, bool, error) {
	if value, known := v.recent[string(key)]; known {
		return value, true, nil
	}
	if g := v.gaps[key[0]]; bytes.Compare(g.low, key) <= 0 && bytes.Compare(key, g.high) < 0 {
		return nil, false, nil
	}
	value, found, err := v.store.Get(key)
	if err != nil {
		return nil, false, err
	}
	if !found {
		return nil, false, v.findGap(key)
	}
	if v.bytes > keptBytes {
		clear(v.recent)
		v.bytes = 0
	}
	value = bytes.Clone(value)
	v.recent[string(key)] = value
	v.bytes += len(key) + len(value)
	return value, true, nil
}

// Scan implements kv.View.
func (v *view) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if len(low) == 0 || high == nil {
		return v.store.Scan(low, high, visit)
	}
	if g := v.gaps[low[0]]; bytes.Compare(g.low, low) <= 0 && bytes.Compare(high, g.high) <= 0 {
		return nil
	}
	found := false
	err := v.store.Scan(low, high, func(key, value []byte) (bool, error) {
		found = true
		return visit(key, value)
	})
	if found || err != nil {
		return err
	}
	return v.findGap(low)
}

// findGap finds the range without keys from low to the next key of the same table, and caches it, so that later
// reads in that range skip the store.
func (v *view) findGap(low []byte) error {
	g := gap{bytes.Clone(low), kv.PrefixEnd(low[:1])}
	err := v.store.Scan(g.low, g.high, func(key, _ []byte) (bool, error) {
		g.high = bytes.Clone(key)
		return false, nil
	})
	if err == nil {
		v.gaps[low[0]] = g
	}
	return err
}
