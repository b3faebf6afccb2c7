package kv

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestValuesReplaceEachOther(t *testing.T) {
	tx, key, random := NewMemStore(), []byte{TableAnswer, 'k'}, rand.NewChaCha8([32]byte{})
	for _, level := range []uint64{Level15, Level16} {
		PutFeatureLevel(tx, level)
		for _, size := range []int{1, 3*partBytes + 1, partBytes, 3 * partBytes, 2 * partBytes, partBytes - 1, partBytes + 1} {
			value := make([]byte, size)
			_, _ = random.Read(value)
			require.NoError(t, PutLong(tx, key, value))
			first, _, err := tx.Get(key)
			require.NoError(t, err)
			require.Len(t, first, map[uint64]int{Level15: size, Level16: min(size, partBytes)}[level])
			whole, err := CompleteLong(tx, key, first)
			require.NoError(t, err)
			require.Equal(t, value, whole)
		}
	}
	require.NoError(t, DeleteLong(tx, key))
	require.NoError(t, tx.Scan([]byte{TableAnswer}, []byte{0xff}, func(left, _ []byte) (bool, error) {
		t.Errorf("%q is left", left)
		return true, nil
	}))
}
