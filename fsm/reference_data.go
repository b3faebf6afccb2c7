package fsm

import (
	"bytes"
	"sync"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Reference data are the small records that almost every request and command reads and that rarely
// change: accounts, identities, scopes, RSEs. They are cached in generations: a commit that changes
// one of them ends the generation, and the next one begins empty.
//
// Apply and the views have separate caches. A value that a request computes can therefore never
// enter the state, even if it is wrong.

const (
	// The size of the block cache, divided by referenceShare, bounds that of the views' cached reference records and
	// their keys. applyReferenceShare does the same for apply. A full cache is emptied.
	referenceShare, applyReferenceShare = 8, 16
	// maxReferenceRecord is the size of the largest record that is cached.
	maxReferenceRecord = 64 << 10
	// referenceOverhead is about what a cached record takes besides its key and value.
	referenceOverhead = 64
)

// referenceGeneration caches the reference data that was read since any of it last changed, including keys
// that do not exist. It is safe for concurrent use.
type referenceGeneration struct {
	number uint64
	memo   kv.ReferenceCache
	mu     sync.RWMutex
	values map[string]referenceValue
	bytes  int
	limit  int
}

type referenceValue struct {
	value []byte
	found bool
}

// lookUp returns the cached value of a key. known is false if the key has not been read yet.
func (g *referenceGeneration) lookUp(key []byte) (v referenceValue, known bool) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	v, known = g.values[string(key)]
	return v, known
}

func (g *referenceGeneration) cacheValue(key, value []byte, found bool) {
	if len(value) > maxReferenceRecord {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.bytes > g.limit {
		clear(g.values)
		g.bytes = 0
	}
	g.values[string(key)] = referenceValue{bytes.Clone(value), found}
	g.bytes += len(key) + len(value) + referenceOverhead
}

// memoOrNil returns g's cache of decoded accounts, scopes and RSEs, or nil if g is nil.
func (g *referenceGeneration) memoOrNil() *kv.ReferenceCache {
	if g == nil {
		return nil
	}
	return &g.memo
}

// referenceData holds the current generation of the caches of accounts, scopes and RSEs. They are nil while a
// commit changes such a record, because a concurrent reader cannot know whether it sees the old or the new
// value.
type referenceData struct {
	// current is the cache of the views.
	current atomic.Pointer[referenceGeneration]
	// ofApply is the cache of commands. Machine.mu guards it, and no view may get it.
	ofApply *referenceGeneration
	// last numbers the newest cache of accounts, scopes and RSEs. Each change to them starts a new cache.
	// Machine.mu guards it.
	last uint64
}

// endGeneration discards the caches of accounts, identities, scopes and RSEs. Call it before a change to such a
// record becomes visible, and call beginGeneration afterwards to start empty caches.
func (d *referenceData) endGeneration() {
	d.current.Store(nil)
	d.ofApply = nil
}

func (d *referenceData) beginGeneration(blockCache int64) {
	blockCache = min(blockCache, DefaultCacheBytes) // these caches lie on the heap, and remember unknown names too

	d.last++
	d.current.Store(newReferenceGeneration(d.last, blockCache/referenceShare))
	d.ofApply = newReferenceGeneration(d.last, blockCache/applyReferenceShare)
}

func newReferenceGeneration(number uint64, limit int64) *referenceGeneration {
	return &referenceGeneration{number: number, values: map[string]referenceValue{}, limit: int(limit)}
}

// readThrough reads a key from r, through the cache g if the key holds reference data (accounts, identities,
// scopes, RSEs). g must be nil, or cache the same version of the state that r reads.
func readThrough(g *referenceGeneration, r *dbReader, key []byte) ([]byte, bool, error) {
	if g == nil || !kv.IsReference(key) {
		return r.Get(key)
	}
	if v, known := g.lookUp(key); known {
		return v.value, v.found, nil
	}
	value, found, err := r.Get(key)
	if err == nil {
		g.cacheValue(key, value, found)
	}
	return value, found, err
}

// Generation returns a number that changes whenever reference data (accounts, identities, scopes, RSEs) changes,
// or 0 during such a change.
func (m *Machine) Generation() uint64 {
	if g := m.reference.current.Load(); g != nil {
		return g.number
	}
	return 0
}
