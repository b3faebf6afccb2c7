package fsm

import (
	"testing"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

func TestWidenedGapSparesScansAndHidesNoKey(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem()})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	for _, key := range []string{"a1", "a7", "c1"} {
		require.NoError(t, db.Set([]byte(key), nil, pebble.NoSync))
	}
	r := &dbReader{db: db, again: true}
	defer func() { require.NoError(t, r.releaseIterators()) }()
	keysIn := func(low, high string) (keys []string) {
		require.NoError(t, r.Scan([]byte(low), []byte(high), func(key, _ []byte) (bool, error) {
			keys = append(keys, string(key))
			return true, nil
		}))
		return keys
	}
	for _, empty := range [][2]string{{"a2", "a3"}, {"b1", "b2"}, {"c2", "e"}} {
		for range emptyScansPerGap {
			require.Empty(t, keysIn(empty[0], empty[1]))
		}
	}
	scans := r.scans
	for _, empty := range [][2]string{{"a6", "a7"}, {"b8", "b9"}, {"d1", "d2"}} {
		require.Empty(t, keysIn(empty[0], empty[1]))
	}
	require.Equal(t, scans, r.scans)
	require.Equal(t, []string{"a1", "a7", "c1"}, keysIn("a", "z"))

	require.NoError(t, r.releaseIterators())
	require.NoError(t, db.Set([]byte("b5"), nil, pebble.NoSync))
	r.gaps.Put([]byte("b5"))
	r.gaps.Commit()
	require.Equal(t, []string{"b5"}, keysIn("b", "c"))
}
