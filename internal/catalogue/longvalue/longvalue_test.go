package longvalue

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestValuesReplaceEachOther(t *testing.T) {
	tx, key, random := kv.NewMemStore(), []byte{kv.TableAnswer, 'k'}, rand.NewChaCha8([32]byte{})
	for _, level := range []uint64{kv.Level15, kv.Level16} {
		kv.PutFeatureLevel(tx, level)
		for _, size := range []int{1, 3*partBytes + 1, partBytes, 3 * partBytes, 2 * partBytes, partBytes - 1, partBytes + 1} {
			value := make([]byte, size)
			_, _ = random.Read(value)
			require.NoError(t, Put(tx, key, value))
			first, _, err := tx.Get(key)
			require.NoError(t, err)
			require.Len(t, first, map[uint64]int{kv.Level15: size, kv.Level16: min(size, partBytes)}[level])
			whole, err := Complete(tx, key, first)
			require.NoError(t, err)
			require.Equal(t, value, whole)
		}
	}
	require.NoError(t, Delete(tx, key))
	require.NoError(t, tx.Scan([]byte{kv.TableAnswer}, []byte{0xff}, func(left, _ []byte) (bool, error) {
		t.Errorf("%q is left", left)
		return true, nil
	}))
}
