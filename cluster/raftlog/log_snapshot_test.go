package raftlog

import (
	"errors"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

func TestLogIsFittedToAState(t *testing.T) {
	type ends struct{ first, last uint64 }
	for name, test := range map[string]struct {
		index, term      uint64
		running, stopped ends
	}{
		"no state":                        {0, 0, ends{11, 20}, ends{11, 20}},
		"the log has its last entry":      {15, 3, ends{11, 20}, ends{11, 20}},
		"the log follows it":              {10, 3, ends{11, 20}, ends{11, 20}},
		"the log has another entry":       {15, 4, ends{16, 20}, ends{}},
		"the log ends before it":          {25, 3, ends{}, ends{}},
		"an earlier term would follow it": {10, 4, ends{11, 20}, ends{}},
	} {
		t.Run(name, func(t *testing.T) {
			after := func(drops ...func(*Store, uint64, uint64) error) ends {
				s := testStore(t, t.TempDir())
				defer func() { require.NoError(t, s.Close()) }()
				var entries []*raft.Log
				for i := range uint64(10) {
					entries = append(entries, &raft.Log{Index: 11 + i, Term: 3})
				}
				require.NoError(t, s.StoreLogs(entries))
				for _, drop := range drops {
					require.NoError(t, drop(s, test.index, test.term))
				}
				first, last, err := s.indexRange()
				require.NoError(t, err)
				return ends{first, last}
			}
			require.Equal(t, test.running, after((*Store).DropReplaced))
			require.Equal(t, test.stopped, after((*Store).DropForeign))
			require.Equal(t, test.stopped, after((*Store).DropReplaced, (*Store).DropForeign))
		})
	}
}

// Earlier versions left a hole where a snapshot was installed. The entries behind it were acknowledged.
func TestLogWithAHole(t *testing.T) {
	for name, drop := range map[string]func(*Store) error{
		"the state is the snapshot": func(s *Store) error { return s.DropForeign(10, 3) },
		"the state has gone on":     func(s *Store) error { return errors.Join(s.DropForeign(12, 3), s.Tidy(t.Context(), 12)) },
	} {
		s := testStore(t, t.TempDir())
		require.NoError(t, s.StoreLogs([]*raft.Log{{Index: 4, Term: 2}, {Index: 5, Term: 2}, {Index: 11, Term: 3}, {Index: 12, Term: 3}, {Index: 13, Term: 3}}))
		require.ErrorIs(t, s.Verify(t.Context(), 5, 20), halt.ErrLogDamaged, "no snapshot explains a hole behind the state")
		require.NoError(t, s.Verify(t.Context(), 11, 20))
		require.NoError(t, drop(s), name)
		first, last, err := s.indexRange()
		require.NoError(t, errors.Join(err, s.Close()))
		require.Equal(t, []uint64{11, 13}, []uint64{first, last}, name)
	}
}
