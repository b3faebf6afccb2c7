package fsm

import (
	"fmt"
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestIndexedViewReusesAndReleasesIterators(t *testing.T) {
	m := newMachine(t)
	db, tables := m.stores.live.db, []byte{kv.TableDID, kv.TableMetadata, kv.TableParent}
	keyOf := func(table byte, i int) []byte { return fmt.Append([]byte{table}, i) }
	write := func(step int, version string) {
		for _, table := range tables {
			for i := 0; i < 200; i += step {
				require.NoError(t, db.Set(keyOf(table, i), append(keyOf(table, i), version...), pebble.NoSync))
			}
		}
		require.NoError(t, db.Flush())
	}
	write(2, "old")
	require.NoError(t, m.snapshots.invalidate())
	v, err := m.View()
	require.NoError(t, err)
	defer v.Close()
	readAll := func() {
		for i := range 200 {
			for _, table := range tables {
				value, found, err := v.Get(keyOf(table, i))
				require.NoError(t, err)
				require.Equal(t, i%2 == 0, found)
				if found {
					require.Equal(t, append(keyOf(table, i), "old"...), value)
				}
			}
		}
		require.Len(t, scanAll(t, v, tables[:1], kv.PrefixEnd(tables[:1])), 100)
	}
	readAll()
	require.Zero(t, v.reader.seekers, "a view without the index keeps none")

	scanAll(t, v, []byte{kv.TableMetadataIndex}, []byte{kv.TableMetadataIndex + 1})
	readAll()
	require.Positive(t, db.Metrics().TableIters)
	last, _, err := v.Get(keyOf(kv.TableParent, 8))
	require.NoError(t, err)
	require.NoError(t, v.ReleaseIterators())
	require.Eventually(t, func() bool { return db.Metrics().TableIters == 0 }, waitLong, waitStep)
	write(1, "new")
	require.Equal(t, append(keyOf(kv.TableParent, 8), "old"...), last)
	readAll()
}
