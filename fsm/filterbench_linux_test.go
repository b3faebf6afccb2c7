package fsm

import (
	"fmt"
	"log/slog"
	"math/rand/v2"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// BenchmarkLastLevelFilters checks new names in a compacted store, with and without the last level's Bloom filters.
// The filters need from a quarter of the cache to four times its size. The variants with lookups also read ten stored
// names per new one, whose blocks compete for the cache. "chosen" is 1 for the variant that a node would use.
func BenchmarkLastLevelFilters(b *testing.B) {
	const names = 4_000_000
	const filterBytes = names * bloomBitsPerKey / 8
	reads := &tableReads{FS: vfs.Default}
	f, err := openFolder(reads, b.TempDir())
	require.NoError(b, err)
	open := func(cacheBytes int64) *store {
		cache := pebble.NewCache(cacheBytes + minMemTable)
		defer cache.Unref()
		s, err := openStore(f, firstStore, storeOptions{fs: reads, cache: cache, memTable: minMemTable, logger: slog.New(slog.DiscardHandler)})
		require.NoError(b, err)
		return s
	}

	s := open(filterBytes)
	fillLastLevel(b, s.db, names, recordBytes)
	chosen := map[int64]bool{}
	percents := []int64{25, 45, 100, 200, 400}
	for _, percent := range percents {
		chosen[percent] = filtersFitCache(s.db, filterBytes*100/percent)
	}
	require.NoError(b, s.close())

	for _, percent := range percents {
		for _, lookups := range []int{0, 10} {
			for _, filters := range []bool{false, true} {
				b.Run(fmt.Sprintf("percent=%d/lookups=%d/filters=%t", percent, lookups, filters), func(b *testing.B) {
					s := open(filterBytes * 100 / percent)
					defer func() { require.NoError(b, s.close()) }()
					u := newUnflushedFilter(s.db, unflushedKeys, 0)
					u.useLastFilters = filters
					random := rand.New(rand.NewPCG(1, 1))
					checkNewNames(b, u, 2000, lookups, func() int { return random.IntN(names) }) // warms the cache

					before := reads.bytes.Load()
					used := processTime(b, func() { checkNewNames(b, u, b.N, lookups, func() int { return random.IntN(names) }) })
					b.ReportMetric(0, "ns/op")
					b.ReportMetric(float64(used.Nanoseconds())/float64(b.N), "cpu-ns/op")
					b.ReportMetric(float64(reads.bytes.Load()-before)/float64(b.N), "read-B/op")
					if filters == chosen[percent] {
						b.ReportMetric(1, "chosen")
					}
				})
			}
		}
	}
}

// checkNewNames checks count new names, and looks up some stored names after each.
func checkNewNames(b *testing.B, u *unflushedFilter, count, lookups int, pick func() int) {
	b.Helper()
	reader := &dbReader{db: u.db}
	for range count {
		_, found, err := u.getFlushed(newName(pick()))
		if err != nil {
			b.Fatal(err)
		}
		if found {
			b.Fatal("a new name exists")
		}

		for range lookups {
			if _, _, err := reader.Get(storedName(pick())); err != nil {
				b.Fatal(err)
			}
		}
	}

	require.NoError(b, reader.releaseIterators())
	require.NoError(b, u.closeIterator())
}
