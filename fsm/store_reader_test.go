package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
)

// TestCountersAreThoseCommitted reads counters of RSEs as commands do after each commit, and what
// is only written, undone or deleted.
func TestCountersAreThoseCommitted(t *testing.T) {
	m := newMachine(t)
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 1)))
	key := []byte{0x23, 0, 0, 0, 7}
	require.True(t, kv.IsCounter(key))
	want := func(value string) {
		t.Helper()
		for name, v := range map[string]kv.View{"command": m.overlay, "store": m.reader} {
			got, found, err := v.Get(key)
			require.NoError(t, err)
			require.Equal(t, value != "", found, name)
			require.Equal(t, value, string(got), name)
			require.NoError(t, m.reader.done())
		}
	}
	commit := func() {
		t.Helper()
		require.NoError(t, m.commit())
	}
	want("")
	for _, value := range []string{"one", "two", "three"} {
		m.overlay.begin()
		m.overlay.Put(key, []byte(value))
		commit()
		m.overlay.Put([]byte{0x23, 0, 0, 0, 8}, []byte("other")) // where the value was written to is used again
		commit()
		want(value)
	}
	m.overlay.begin()
	m.overlay.Put(key, []byte("refused"))
	m.overlay.rollback()
	commit()
	want("three")
	m.overlay.begin()
	m.overlay.Delete(key)
	commit()
	want("")
}

// The writer steps over a run of deleted keys once per commit, and finds the same keys as any other reader.
func TestScansSkipKnownGaps(t *testing.T) {
	db, err := pebble.Open("", &pebble.Options{FS: vfs.NewMem(), DisableWAL: true})
	require.NoError(t, err)
	defer func() { require.NoError(t, db.Close()) }()
	key := func(i int) []byte { return fmt.Appendf(nil, "%04d", i) }
	keys := func(r *dbReader, low, high int) (all []string) {
		require.NoError(t, r.Scan(key(low), key(high), func(key, _ []byte) (bool, error) {
			all = append(all, string(key))
			return true, nil
		}))
		return all
	}
	r, fresh := &dbReader{db: db, again: true}, &dbReader{db: db}
	for i := range 1000 {
		require.NoError(t, db.Delete(key(i), pebble.NoSync))
	}
	require.NoError(t, db.Set(key(999), nil, pebble.NoSync))
	require.Equal(t, []string{"0999"}, keys(r, 0, 1000))
	require.Equal(t, []string{"0999"}, keys(r, 5, 1000))
	require.Less(t, r.idle.Stats().ForwardStepCount[pebble.InternalIterCall], 5)

	random := rand.New(rand.NewPCG(1, 2))
	for range 10 {
		require.NoError(t, db.Set(key(random.IntN(1000)), nil, pebble.NoSync))
		require.NoError(t, r.done())
		for range 100 {
			low := random.IntN(1000)
			high := low + random.IntN(1001-low)
			require.Equal(t, keys(fresh, low, high), keys(r, low, high))
		}
	}
	require.NoError(t, r.done())
}
