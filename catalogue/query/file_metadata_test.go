package query

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

type lookupCounter struct {
	kv.View
	lookups int
}

func (c *lookupCounter) Get(key []byte) ([]byte, bool, error) {
	c.lookups++
	return c.View.Get(key)
}

func TestOnlyScatteredMetadataIsLookedUp(t *testing.T) {
	const scattered, all = 5000, 10_000
	keyOf := func(i int) []byte { return did.MetadataKey(kv.Ref{Scope: 1, Name: fmt.Sprintf("f%05d", i)}) }
	store, values := kv.NewMemStore(), map[int]string{}
	for i := range all {
		if i%7 != 0 || i > scattered {
			values[i] = strconv.Itoa(i)
			store.Put(keyOf(i), did.AppendMetadata(nil, []did.MetadataEntry{{Key: "n", Value: values[i]}}))
		}
	}
	counter := &lookupCounter{View: store}
	reader := metadataReader{v: counter}
	read := func(from, to, step int) (lookups int) {
		counter.lookups = 0
		for i := from; i < to; i += step {
			got, err := reader.valueOf(keyOf(i)[1:], "n")
			require.NoError(t, err)
			require.Equal(t, values[i], got)
		}
		return counter.lookups
	}
	require.Greater(t, read(0, scattered, 50), 90)
	require.LessOrEqual(t, read(scattered, all, 1), sparseLookups)
}
