package idset

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
)

// resumedView starts a scan after a key, as a page with a cursor does.
type resumedView struct {
	kv.View
	after []byte
}

func (v resumedView) ScanFrom(source kv.Source, _, high []byte, visit func(key, value []byte) (bool, error)) error {
	return source(v.View, append(v.after, 0), high, visit)
}

func TestRecordsAreThoseInAllSets(t *testing.T) {
	const table, ordered, unordered, numbers = "t", "o", "u", 300
	for seed := range uint64(50) {
		random, tx := rand.New(rand.NewPCG(seed, 0)), txtest.New()
		var listed, want []uint64
		density := random.Float64()
		draw := func() bool { return random.Float64() < density }
		for number := range uint64(numbers) {
			exists, inOrdered, inUnordered, isListed := draw(), draw(), draw(), draw()
			for prefix, has := range map[string]bool{table: exists, ordered: inOrdered, fmt.Sprint(unordered, random.IntN(9)): inUnordered} {
				if has {
					tx.Put(kv.AppendNumber([]byte(prefix), number), nil)
				}
			}
			if isListed {
				listed = slices.Insert(listed, 0, number, number)
			}
			if exists && isListed && (inOrdered || inUnordered) {
				want = append(want, number)
			}
		}
		read := func(v kv.View) []uint64 {
			sets := []Set{Union(Ordered([]byte(ordered)), Unordered([]byte(unordered))), Of(listed)}
			got, err := kv.Collect(Records(v, []byte(table), sets, numberOf))
			require.NoError(t, err)
			return got
		}
		require.Equal(t, want, read(tx), "seed %d", seed)
		if half := len(want) / 2; half > 0 {
			require.Equal(t, want[half:], read(resumedView{tx, kv.AppendNumber([]byte(table), want[half-1])}), "seed %d", seed)
		}
	}
}
