package kv

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNextIDs(t *testing.T) {
	tx := NewMemStore()
	for _, kind := range []IDKind{IDAccount, IDScope, IDRSE} {
		id, err := NextID(tx, kind)
		require.NoError(t, err)
		require.EqualValues(t, 1, id, "the first number of %s", kind)
	}
	PutNextID(tx, IDScope, 4)
	scope, err := NextID(tx, IDScope)
	require.NoError(t, err)
	require.EqualValues(t, 4, scope)
	rse, err := NextID(tx, IDRSE)
	require.NoError(t, err)
	require.EqualValues(t, 1, rse, "kinds count on their own")

	putSystemNumber(tx, "next/rse", 1<<32)
	_, err = NextID(tx, IDRSE)
	require.ErrorIs(t, err, ErrRecord, "numbers must not wrap round")
}

func TestClock(t *testing.T) {
	tx := NewMemStore()
	revision, time, err := Clock(tx)
	require.NoError(t, err)
	require.Zero(t, revision)
	require.Zero(t, time)
	PutClock(tx, 12, -5)
	revision, time, err = Clock(tx)
	require.NoError(t, err)
	require.EqualValues(t, 12, revision)
	require.EqualValues(t, -5, time)

	tx.Put(SystemKey("clock"), []byte{1, 12, 9, 9})
	_, _, err = Clock(tx)
	require.ErrorIs(t, err, ErrRecord)
}

func TestLocalKeysLieOutsideTheSharedRange(t *testing.T) {
	low, high := SharedRange()
	inside := func(key []byte) bool {
		return bytes.Compare(key, low) >= 0 && (high == nil || bytes.Compare(key, high) < 0)
	}
	require.False(t, inside(LocalKey("")))
	require.False(t, inside(LocalKey("\xff\xff")))
	for _, key := range [][]byte{SystemKey(""), SequenceKey("a"), AppendRef([]byte{TableDID}, Ref{1, "x"}), {0xff, 0xff}} {
		require.True(t, inside(key))
	}
	first, last := SequenceRange()
	require.True(t, bytes.Compare(SequenceKey("a"), first) > 0 && bytes.Compare(SequenceKey("\xff"), last) < 0)
}
