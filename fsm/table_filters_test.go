package fsm

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// tableReads is a file system that counts the reads of table files. Each is a miss of the block cache.
type tableReads struct {
	vfs.FS
	blocks, bytes atomic.Int64
}

func (r *tableReads) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	file, err := r.FS.Open(name, options...)
	if err != nil {
		return nil, err
	}
	if !strings.HasSuffix(name, ".sst") {
		return file, nil
	}

	return countedTable{file, r}, nil
}

type countedTable struct {
	vfs.File
	reads *tableReads
}

func (f countedTable) ReadAt(p []byte, offset int64) (int, error) {
	f.reads.blocks.Add(1)
	f.reads.bytes.Add(int64(len(p)))
	return f.File.ReadAt(p, offset)
}

// storedName returns the key of the DID number n of fillLastLevel.
func storedName(n int) []byte {
	return binary.BigEndian.AppendUint32([]byte{kv.TableDID, 0, 0, 0, 1}, uint32(n))
}

// newName returns a key that is not stored, and sorts directly after storedName(n).
func newName(n int) []byte { return append(storedName(n), 'x') }

// fillLastLevel stores DIDs with values that cannot be compressed, and compacts them into the last level.
func fillLastLevel(t testing.TB, db *pebble.DB, names, valueBytes int) {
	t.Helper()
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, valueBytes)

	// Two flushes overlap, so the compaction writes new tables. It would only move a single one.
	for parity := range 2 {
		batch := db.NewBatch()
		for n := parity; n < names; n += 2 {
			_, _ = random.Read(value) // never fails
			_ = batch.Set(storedName(n), value, nil)
		}
		require.NoError(t, batch.Commit(pebble.NoSync))
		require.NoError(t, db.Flush())
	}

	require.NoError(t, db.Compact(t.Context(), []byte{0}, []byte{0xff}, false))
	levels := db.Metrics().Levels
	require.Equal(t, db.Metrics().Total().TablesSize, levels[len(levels)-1].TablesSize)
}

// The filters of this many DIDs have 250,000 bytes. Their records fill about 2,500 data blocks.
const compactedNames, recordBytes = 200_000, 40

// openCompacted returns a machine that has just started on a compacted store, so that its cache is empty.
func openCompacted(t *testing.T, cacheBytes int64) (*Machine, *tableReads) {
	t.Helper()
	reads := &tableReads{FS: vfs.NewMem()}
	cfg := testConfig(reads)
	cfg.CacheBytes = cacheBytes

	m := mustOpen(t, cfg)
	fillLastLevel(t, m.stores.live.db, compactedNames, recordBytes)
	require.NoError(t, m.Close())

	m = mustOpen(t, cfg)
	t.Cleanup(func() { require.NoError(t, m.reader.releaseIterators()) })
	return m, reads
}

// readScattered reads 1,000 keys from all over the store in ascending order, as a bulk command does.
func readScattered(t *testing.T, m *Machine, key func(int) []byte) (found int) {
	t.Helper()
	for n := 0; n < compactedNames; n += compactedNames / 1000 {
		_, exists, err := m.reader.Get(key(n))
		require.NoError(t, err)
		if exists {
			found++
		}
	}

	return found
}

func TestNewNamesReadNoDataBlocks(t *testing.T) {
	t.Parallel()
	m, reads := openCompacted(t, 4<<20)

	// What remains are the tables' filters and indexes, 1 % of false positives, and the sequential reader's trials.
	before := reads.blocks.Load()
	require.Zero(t, readScattered(t, m, newName))
	require.Less(t, reads.blocks.Load()-before, int64(100), "blocks read for 1,000 new names")

	before = reads.blocks.Load()
	require.Equal(t, 1000, readScattered(t, m, storedName))
	require.Greater(t, reads.blocks.Load()-before, int64(900), "blocks read for 1,000 stored names")
}

func TestFiltersBeyondTheCacheAreNotRead(t *testing.T) {
	t.Parallel()
	m, _ := openCompacted(t, 128<<10)

	require.Zero(t, readScattered(t, m, newName))
	require.Equal(t, 1000, readScattered(t, m, storedName))
	require.Zero(t, m.stores.live.db.Metrics().Filter)
}

// The number of DIDs decides whether their filters fit, and the size of their records does not.
func TestFiltersFitByTheNumberOfNames(t *testing.T) {
	t.Parallel()
	for _, valueBytes := range []int{0, 1000} {
		s := openBareStore(t, defaultMemTableBytes)
		fillLastLevel(t, s.db, 8000, valueBytes) // 10,000 bytes of filters

		require.True(t, filtersFitCache(s.db, 21_000), "values of %d bytes", valueBytes)
		require.False(t, filtersFitCache(s.db, 19_000), "values of %d bytes", valueBytes)
	}
}

func TestWriterNoticesThatFiltersOutgrowTheCache(t *testing.T) {
	t.Parallel()
	const generation, cacheBytes = 1 << 10, 10_000
	s := openBareStore(t, defaultMemTableBytes)
	u := newUnflushedFilter(s.db, generation, cacheBytes)
	asksFilter := func() bool {
		before := s.db.Metrics().Filter
		_, found, err := u.getFlushed(newName(1))
		require.NoError(t, err)
		require.False(t, found)
		require.NoError(t, u.closeIterator())
		return s.db.Metrics().Filter != before
	}

	fillLastLevel(t, s.db, 1000, recordBytes)
	require.True(t, asksFilter())

	fillLastLevel(t, s.db, 8000, recordBytes)
	for n := range 8000 {
		u.addKey(storedName(n))
	}
	require.NoError(t, u.rotateFilters())
	require.False(t, asksFilter())
}
