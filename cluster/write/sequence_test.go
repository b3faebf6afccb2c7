package write

import (
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

// The lowest unanswered number is compared with a naive model, over random answers in any order.
func TestSequenceAgainstModel(t *testing.T) {
	s, err := newSequence()
	require.NoError(t, err)
	open := map[uint64]bool{}
	next := uint64(1)
	r := rand.New(rand.NewPCG(1, 2))
	for range 20000 {
		if len(open) < 50 && r.IntN(2) == 0 {
			require.Equal(t, next, s.openNumber())
			open[next] = true
			next++
		} else {
			seq := r.Uint64N(next + 2) // also ones that are answered already, and ones never begun
			s.closeNumber(seq)
			delete(open, seq)
		}
		want := next
		for seq := range open {
			want = min(want, seq)
		}
		require.Equal(t, want, s.lowestOpen())
	}
	require.Less(t, len(s.ended), maxOpen)
}

func TestSequenceIsFull(t *testing.T) {
	s, err := newSequence()
	require.NoError(t, err)
	first := s.openNumber()
	for range maxOpen - 2 {
		s.closeNumber(s.openNumber())
	}
	require.False(t, s.isFull())
	s.closeNumber(s.openNumber())
	require.True(t, s.isFull())
	s.closeNumber(first)
	require.False(t, s.isFull())
	require.Empty(t, s.ended)
}
