package fsm

import (
	"bytes"
	"context"
	"errors"
	"hash/maphash"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// nameFilterShare is the divisor of the block cache's size that gives the most memory of the filter of all names.
	nameFilterShare = 8
	// The first layer has firstLayerWords, or less if the limit is small. Each further one is layerGrowth times as large.
	firstLayerWords, layerGrowth = 32 << 10, 4
	// namesPerPiece is the number of names that the scan reads with one iterator, which keeps memtables in memory.
	namesPerPiece = 4096
)

// errNameMissed reports a bug: the filter of all names has called a stored name new. Only Config.Strict detects it.
var errNameMissed = errors.New("the filter of all names lacks a stored key")

// nameFilter knows the key of every DID in one store, so that apply needs no read to learn that a name is new.
//
// A missing key would let apply overwrite a DID. So the writer adds each key before it commits it, a scan adds the
// older keys, and the filter answers only after that scan. The first added key starts the scan. A filter that
// outgrows its limit is dropped, and never answers again.
//
// The caller of its methods holds Machine.mu. Only the scan runs beside them.
type nameFilter struct {
	store      *store
	cache      *pebble.Cache
	log        *slog.Logger
	seed       maphash.Seed
	hasStarted bool
	// isComplete is set after the scan's last change. From then on, the writer may read the layers without mu.
	isComplete atomic.Bool

	mu        sync.Mutex
	layers    []bloomFilter // all but the last are full
	freeNames int           // how many more names the last layer can hold
	freeWords int           // how much of the limit is left for further layers
	releases  []func()      // each returns the memory of a layer to the block cache
	isDropped bool
	endScan   context.CancelFunc
}

// newNameFilter returns the filter of a store. It takes no memory yet, and later at most limit bytes, by which it
// shrinks the cache.
func newNameFilter(s *store, cache *pebble.Cache, limit int64, log *slog.Logger) *nameFilter {
	return &nameFilter{
		store: s, cache: cache, log: log, seed: maphash.MakeSeed(), freeWords: int(limit / wordBytes), endScan: func() {},
	}
}

// isNew reports whether a key is that of a DID which the store certainly lacks. f may be nil.
func (f *nameFilter) isNew(key []byte) bool {
	if f == nil || !kv.IsDID(key) || !f.isComplete.Load() {
		return false
	}
	return !f.mayContain(maphash.Bytes(f.seed, key))
}

func (f *nameFilter) mayContain(hash uint64) bool {
	for _, layer := range f.layers {
		if layer.mayContain(hash) {
			return true
		}
	}
	return false
}

// addKey records a key that is about to be written, if it is that of a DID. The caller keeps the store open.
func (f *nameFilter) addKey(key []byte) {
	if !kv.IsDID(key) {
		return
	}
	if !f.hasStarted {
		f.startScan()
	}
	f.addHashes(maphash.Bytes(f.seed, key))
}

func (f *nameFilter) addHashes(hashes ...uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, hash := range hashes {
		if f.mayContain(hash) {
			continue // a changed record takes no more room
		}
		if f.freeNames == 0 && !f.isDropped {
			f.grow()
		}
		if f.isDropped {
			return
		}
		f.layers[len(f.layers)-1].add(hash)
		f.freeNames--
	}
}

// grow adds a layer, or drops the filter if it has reached its limit. The caller holds mu.
func (f *nameFilter) grow() {
	if f.freeWords == 0 {
		f.log.Info("the names have outgrown their filter, so new files cost more: a larger --cache-bytes would help")
		f.dropLocked()
		return
	}

	words := min(firstLayerWords, 1+f.freeWords/(layerGrowth*layerGrowth))
	if len(f.layers) > 0 {
		words = min(layerGrowth*len(f.layers[len(f.layers)-1]), f.freeWords)
	}

	f.releases = append(f.releases, f.cache.Reserve(words*wordBytes))
	f.layers = append(f.layers, make(bloomFilter, words))
	f.freeWords -= words
	f.freeNames = words * keysPerWord
}

// drop ends the filter's answers and its scan, and frees its memory. It does not wait for the scan.
func (f *nameFilter) drop() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.dropLocked()
}

func (f *nameFilter) dropLocked() {
	f.isDropped = true
	f.isComplete.Store(false)
	f.endScan()

	for _, release := range f.releases {
		release()
	}
	f.layers, f.releases = nil, nil
}

// startScan adds the stored names in the background. The scan keeps the store open until it ends.
func (f *nameFilter) startScan() {
	ctx, cancel := context.WithCancel(context.Background())
	f.hasStarted, f.endScan = true, cancel
	f.store.refs.Add(1)

	go func() {
		defer f.store.release()
		if err := f.scanAll(ctx); err != nil && ctx.Err() == nil {
			f.log.Warn("the filter of all names was not built, so new files cost more", "error", err)
			f.drop()
		}
	}()
}

func (f *nameFilter) scanAll(ctx context.Context) (err error) {
	step := gentleSteps(ctx, copyRest)
	for from := []byte{kv.TableDID}; from != nil; {
		if from, err = f.scanPiece(from, namesPerPiece, step); err != nil {
			return err
		}
	}
	return nil
}

// scanPiece adds up to count stored names, from a key on, and calls step after each. It returns the key at which the
// next piece begins, or nil if it has completed the filter. The pieces may see different states: a name that was
// stored before the first piece is either still there, or deleted, or added by the writer.
func (f *nameFilter) scanPiece(from []byte, count int, step func() error) (next []byte, err error) {
	hashes := make([]uint64, 0, count)
	reader := dbReader{db: f.store.db}
	err = reader.Scan(from, []byte{kv.TableDID + 1}, func(key, _ []byte) (bool, error) {
		if len(hashes) == count {
			next = bytes.Clone(key)
			return false, nil
		}
		hashes = append(hashes, maphash.Bytes(f.seed, key))
		return true, step()
	})
	if err != nil {
		return nil, err
	}

	f.addHashes(hashes...)
	if next == nil {
		f.markComplete()
	}
	return next, nil
}

func (f *nameFilter) markComplete() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.isComplete.Store(!f.isDropped)
}
