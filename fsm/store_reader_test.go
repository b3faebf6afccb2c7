package fsm

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
	"github.com/stretchr/testify/require"
)

// TestCountersAreThoseCommitted reads counters of RSEs as commands do after each commit, and what
// is only written, undone or deleted.
func TestCountersAreThoseCommitted(t *testing.T) {
	t.Run("replicas", func(t *testing.T) { testCounter(t, kv.TableRSECounter) })
	t.Run("trash", func(t *testing.T) { testCounter(t, kv.TableTrashSize) })
}

func testCounter(t *testing.T, table byte) {
	t.Helper()
	m := newMachine(t)
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 1)))
	key := kv.IDKey(table, 7)
	want := func(value string) {
		t.Helper()
		defer func() {
			before := m.reader.keys
			_, _, err := m.overlay.Get(key)
			require.NoError(t, err)
			require.Equal(t, before, m.reader.keys, "a command reads a counter from the store only once")
		}()
		for name, v := range map[string]kv.View{"command": m.overlay, "store": m.reader} {
			got, found, err := v.Get(key)
			require.NoError(t, err)
			require.Equal(t, value != "", found, name)
			require.Equal(t, value, string(got), name)
			require.NoError(t, m.reader.releaseIterators())
		}
	}
	commit := func() {
		t.Helper()
		require.NoError(t, m.commitBatch())
	}
	want("")
	for _, value := range []string{"one", "two", "three"} {
		m.overlay.beginCommand()
		m.overlay.Put(key, []byte(value))
		commit()
		m.overlay.Put(kv.IDKey(table, 8), []byte("other")) // where the value was written to is used again
		commit()
		want(value)
	}
	m.overlay.beginCommand()
	m.overlay.Put(key, []byte("refused"))
	m.overlay.rollback()
	commit()
	want("three")
	m.overlay.beginCommand()
	m.overlay.Delete(key)
	commit()
	want("")
}

// passedKeys returns how many keys, deleted ones included, the writer has stepped over since its last commit.
func passedKeys(m *Machine) int {
	return m.reader.idle.Stats().ForwardStepCount[pebble.InternalIterCall]
}

func queueKey(i int) []byte { return scriptKey(fmt.Sprintf("q%04d", i)) }

// firstKeys returns up to n keys of a range.
func firstKeys(t *testing.T, v kv.View, low, high []byte, n int) (keys []string) {
	t.Helper()
	require.NoError(t, v.Scan(low, high, func(key, _ []byte) (bool, error) {
		keys = append(keys, string(key))
		return len(keys) < n, nil
	}))
	return keys
}

// The deleted keys lie before, between and behind the others.
func TestWriterPassesDeletedKeysOnlyOnce(t *testing.T) {
	m := newMachine(t)
	for i := range 3000 {
		m.overlay.Put(queueKey(i), nil)
	}
	require.NoError(t, m.commitBatch())
	for i := range 3000 {
		if i != 1000 && i != 2000 {
			m.overlay.Delete(queueKey(i))
		}
	}
	require.NoError(t, m.commitBatch())
	require.Len(t, firstKeys(t, m.overlay, queueKey(0), queueKey(3000), 10), 2)

	m.overlay.Delete(queueKey(1000))
	m.overlay.Put(queueKey(2500), nil)
	require.NoError(t, m.commitBatch())
	require.Equal(t, []string{string(queueKey(2000)), string(queueKey(2500))}, firstKeys(t, m.overlay, queueKey(0), queueKey(3000), 10))
	require.Less(t, passedKeys(m), 20)
}

func TestWriterFindsTheKeysOfAnyOtherReader(t *testing.T) {
	const keys = 2000
	m := newMachine(t)
	random := rand.New(rand.NewPCG(1, 2))
	for range 200 {
		for range 3 {
			from, put := random.IntN(keys), random.IntN(3) == 0
			for i := from; i < from+1<<random.IntN(10); i++ {
				if put {
					m.overlay.Put(queueKey(i), nil)
				} else {
					m.overlay.Delete(queueKey(i))
				}
			}
		}
		require.NoError(t, m.commitBatch())
		fresh := &dbReader{db: m.stores.live.db}
		for range 20 {
			from, n := random.IntN(keys), 1<<random.IntN(11)
			low, high := queueKey(from), queueKey(from+random.IntN(keys))
			if random.IntN(5) == 0 {
				high = nil
			}
			require.Equal(t, firstKeys(t, fresh, low, high, n), firstKeys(t, m.reader, low, high, n))
		}
	}
}
