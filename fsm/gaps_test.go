package fsm

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/require"
)

func key(i int) []byte { return fmt.Appendf(nil, "%04d", i) }

// covers reports whether a scan for one key would skip it.
func covers(s *gapSet, key []byte) bool {
	_, _, found := s.Next(key, append(bytes.Clone(key), 0))
	return !found
}

func TestNoGapCoversAKey(t *testing.T) {
	const keys = 3000
	random := rand.New(rand.NewPCG(1, 2))
	var s gapSet
	live, most := make([]bool, keys), 0
	for range 2000 {
		low := random.IntN(keys - 20)
		high := low + 1 + random.IntN(19)
		clear(live[low:high])
		s.Add(key(low), key(high), random.IntN(1000))
		for range random.IntN(20) {
			i := random.IntN(keys)
			live[i] = true
			s.Put(key(i))
		}
		s.Commit()
		most = max(most, len(s.gaps))
		for _, g := range s.gaps {
			var from int
			_, err := fmt.Sscanf(string(g.low[:4]), "%d", &from)
			require.NoError(t, err)
			for i := from; bytes.Compare(key(i), g.high) < 0; i++ {
				require.False(t, live[i] && covers(&s, key(i)), i)
			}
		}
	}
	require.Equal(t, maxGaps, most)
}

func TestCommitKeepsBothEndsOfAGap(t *testing.T) {
	var s gapSet
	s.Add(key(0), key(500), minGapSteps)
	s.Add(key(500), key(1000), minGapSteps)
	s.Add(key(2000), key(2010), minGapSteps-1)
	for _, i := range []int{450, 400, 600} {
		s.Put(key(i))
	}
	s.Commit()
	from, to, found := s.Next(key(0), nil)
	require.True(t, found)
	require.Equal(t, []string{"0400", "0600\x00"}, []string{string(from), string(to)})
	from, to, found = s.Next(to, nil)
	require.True(t, found)
	require.Equal(t, "1000", string(from))
	require.Nil(t, to)
}
