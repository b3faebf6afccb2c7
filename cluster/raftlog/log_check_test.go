package raftlog

import (
	"errors"
	"os"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// A check of a stopped node's log finds entries that are missing after those of the state, and entries
// that cannot be decoded. It changes nothing.
func TestCheckOfAStoppedLog(t *testing.T) {
	dir := t.TempDir()
	_, err := OpenStopped(dir)
	require.ErrorIs(t, err, halt.ErrFolderIncomplete)
	s := testStore(t, dir)
	_, err = OpenStopped(dir)
	require.ErrorIs(t, err, halt.ErrInUse)
	data, err := command.EncodeEntry(command.Entry{Time: 1})
	require.NoError(t, err)
	for _, index := range []uint64{3, 4, 7, 8} {
		require.NoError(t, s.StoreLog(&raft.Log{Index: index, Term: 1, Data: data}))
	}
	require.NoError(t, s.Close())
	before, err := os.ReadFile(s.path)
	require.NoError(t, err)

	check := func(held uint64) (parts []float64, err error) {
		stopped, err := OpenStopped(dir)
		require.NoError(t, err)
		defer stopped.Close()
		err = stopped.Check(t.Context(), held, func(part float64) { parts = append(parts, part) })
		return parts, err
	}
	parts, err := check(6)
	require.NoError(t, err)
	require.IsIncreasing(t, parts)
	require.EqualValues(t, 1, parts[len(parts)-1])
	_, err = check(4)
	require.ErrorIs(t, err, halt.ErrLogDamaged)
	require.ErrorContains(t, err, "entry 5 is missing")
	after, err := os.ReadFile(s.path)
	require.NoError(t, err)
	require.Equal(t, before, after)

	s = testStore(t, dir)
	require.NoError(t, s.StoreLog(&raft.Log{Index: 9, Term: 2, Data: []byte("?")}))
	require.NoError(t, s.Close())
	_, err = check(8)
	require.ErrorIs(t, err, ErrUndecodable)
	require.ErrorContains(t, err, "entry 9 of term 2")
}

// A flipped bit can turn the first key into 0, which is also the first index of an empty log.
func TestCheckFindsADamagedFirstKey(t *testing.T) {
	s := testStore(t, t.TempDir())
	defer s.Close()
	require.NoError(t, s.StoreLogs([]*raft.Log{{Index: 1, Term: 1, Type: raft.LogNoop}, {Index: 2, Term: 1, Type: raft.LogNoop}}))
	var first raft.Log
	require.NoError(t, s.bolt.GetLog(1, &first))
	first.Index = 0
	require.NoError(t, errors.Join(s.bolt.StoreLog(&first), s.bolt.DeleteRange(1, 1)))
	require.ErrorIs(t, s.Check(t.Context(), 0, func(float64) {}), halt.ErrLogDamaged)
}
