package rseindex

import (
	"crypto/md5"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func newStore() *kv.MemStore {
	tx := kv.NewMemStore()
	kv.PutFeatureLevel(tx, kv.Level11)
	kv.PutIndexProgress(tx, kv.SystemIndexes, nil, true)
	return tx
}

func didKey(file kv.Ref) []byte { return kv.AppendRef([]byte{kv.TableDID}, file) }

func hashedFile(i int) kv.Ref {
	return kv.Ref{Scope: 1, Name: fmt.Sprintf("mc26.simulation.%x.root", md5.Sum(fmt.Append(nil, i)))}
}

func numberedFile(i int) kv.Ref {
	return kv.Ref{Scope: 1, Name: fmt.Sprintf("data26.AOD._%06d.pool.root.1", i)}
}

// A scan from any key visits exactly the files that were added and not removed. The number of RSE 255 ends with the largest byte.
func TestSourceAgreesWithAModel(t *testing.T) {
	for _, level := range []uint64{kv.Level11, kv.Level20} {
		tx := newStore()
		kv.PutFeatureLevel(tx, level)
		compareWithModel(t, tx)
	}
}

func compareWithModel(t *testing.T, tx *kv.MemStore) {
	t.Helper()
	random, rses := rand.New(rand.NewPCG(1, 2)), []uint32{254, 255, 256}
	model := map[uint32]map[string]bool{254: {}, 255: {}, 256: {}}
	draw := func(i int) kv.Ref {
		return []kv.Ref{hashedFile(i), numberedFile(i), {Scope: 2, Name: fmt.Sprint(i)}}[i/200%3]
	}
	for range 300 {
		var batch Batch
		removes := random.IntN(3) == 0
		for _, rse := range rses[random.IntN(3):] {
			first, step := random.IntN(600), 1+random.IntN(3)
			for i := range []int{1, 15, 16, 150}[random.IntN(4)] {
				file := draw((first + i*step) % 600)
				tx.Put(didKey(file), nil)
				if removes {
					batch.Remove(rse, file)
					delete(model[rse], string(didKey(file)))
				} else {
					batch.Add(rse, file)
					model[rse][string(didKey(file))] = true
				}
			}
		}
		require.NoError(t, batch.Write(tx))

		asked, probe, held := rses[random.IntN(3):], draw(random.IntN(600)), map[string]bool{}
		for _, rse := range asked {
			maps.Copy(held, model[rse])
			has, err := Has(tx, rse, probe)
			require.NoError(t, err)
			require.Equal(t, model[rse][string(didKey(probe))], has)
		}
		low, most := [][]byte{{kv.TableDID}, didKey(probe), append(didKey(probe), 0)}[random.IntN(3)], 1+random.IntN(600)
		want, got := slices.DeleteFunc(slices.Sorted(maps.Keys(held)), func(key string) bool { return key < string(low) }), []string{}
		require.NoError(t, Source(asked)(tx, low, []byte{kv.TableDID + 1}, func(key, _ []byte) (bool, error) {
			got = append(got, string(key))
			return len(got) < most, nil
		}))
		require.Equal(t, append([]string{}, want[:min(most, len(want))]...), got)
	}
}

// The files of a bulk command take few keys and bytes, and nothing is left after their removal.
func TestBulkEntriesAreSmall(t *testing.T) {
	for mostBytes, file := range map[int]func(int) kv.Ref{7_000: numberedFile, 25_000: hashedFile} {
		tx := newStore()
		measure := func() (keys, size int) {
			require.NoError(t, tx.Scan([]byte{kv.TableRSEFile}, []byte{kv.TableRSERun + 1}, func(key, value []byte) (bool, error) {
				keys, size = keys+1, size+len(key)+len(value)
				return true, nil
			}))
			return keys, size
		}
		var added, removed Batch
		for i := range 1000 {
			added.Add(1, file(i))
			removed.Remove(1, file(i))
		}
		require.NoError(t, added.Write(tx))
		keys, size := measure()
		require.Less(t, keys, 50)
		require.Less(t, size, mostBytes)
		require.NoError(t, removed.Write(tx))
		keys, _ = measure()
		require.Zero(t, keys)
	}
}

// scanCounter counts the scans of a store.
type scanCounter struct {
	*kv.MemStore
	scans int
}

func (c *scanCounter) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	c.scans++
	return c.MemStore.Scan(low, high, visit)
}

// Scattered names cost few searches, and the neighbouring names that follow them still go into runs.
func TestScatteredEntriesCostFewSearches(t *testing.T) {
	for level, wantScans := range map[uint64]int{kv.Level19: 64, kv.Level20: 11} {
		tx := &scanCounter{MemStore: newStore()}
		kv.PutFeatureLevel(tx, level)
		var stored, added Batch
		for i := range 20_000 {
			stored.Add(1, hashedFile(i))
		}
		require.NoError(t, stored.Write(tx))

		for i := range 1000 {
			added.Add(1, hashedFile(20_000+i))
			added.Add(2, numberedFile(i))
		}
		tx.scans = 0
		require.NoError(t, added.Write(tx))
		require.Equal(t, wantScans, tx.scans, "level %d", level)

		singles := 0
		require.NoError(t, tx.Scan([]byte{kv.TableRSEFile}, []byte{kv.TableRSEFile + 1}, func(_, _ []byte) (bool, error) {
			singles++
			return true, nil
		}))
		require.LessOrEqual(t, singles, 1000+maxSingles, "level %d", level)
	}
}

func TestDamagedRunIsAnError(t *testing.T) {
	entry := entryOf(new(kv.TextArena), 1, numberedFile(5))
	sound := appendEntry([]byte{runFormat}, "", entry)
	for name, record := range map[string][]byte{
		"truncated":       sound[:len(sound)-1],
		"shares too much": append(slices.Clone(sound), 99, 0, 0),
		"out of order":    appendEntry(slices.Clone(sound), entry, entryOf(new(kv.TextArena), 1, numberedFile(4))),
		"beyond its key":  appendEntry(slices.Clone(sound), entry, entryOf(new(kv.TextArena), 1, numberedFile(6))),
		"too short":       {runFormat, 0, 0, 2, 0},
	} {
		tx := newStore()
		tx.Put(kv.TextKey(kv.TableRSERun, entry), record)
		err := Source([]uint32{1})(tx, []byte{kv.TableDID}, []byte{kv.TableDID + 1}, nil)
		require.ErrorIs(t, err, kv.ErrRecord, name)
	}
}
