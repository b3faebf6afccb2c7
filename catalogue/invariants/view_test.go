package invariants

import (
	"math/rand/v2"
	"testing"

	assert "github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// A view that hid a key, or made one up, would let a check pass that must fail.
func TestViewShowsWhatTheStoreHas(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	anyKey := func() []byte {
		key := make([]byte, 1+r.IntN(3))
		for i := range key {
			key[i] = []byte{0, 1, 2, 0xff}[r.IntN(4)]
		}
		return key
	}
	for keys := range 40 {
		store := kv.NewMemStore()
		for range keys {
			store.Put(anyKey(), make([]byte, []int{0, 1, keptBytes / 4}[r.IntN(3)]))
		}
		v := newView(store)
		for range 500 {
			key := anyKey()
			want, there := mustGet2(store.Get(key))
			value, found := mustGet2(v.Get(key))
			assert.Equal(t, there, found, "key %x", key)
			assert.Len(t, value, len(want), "key %x", key)
			low := anyKey()
			high := [][]byte{kv.PrefixEnd(low), append(low[:len(low):len(low)], anyKey()...), nil}[r.IntN(3)]
			assert.Equal(t, keysOf(store, low, high), keysOf(v, low, high), "from %x to %x", low, high)
		}
	}
}

func keysOf(v kv.View, low, high []byte) (keys []string) {
	must(v.Scan(low, high, func(key, _ []byte) (bool, error) {
		keys = append(keys, string(key))
		return true, nil
	}))
	return keys
}
