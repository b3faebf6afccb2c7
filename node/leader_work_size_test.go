package node

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// A step that apply refuses is retried with fewer files, down to one. Later steps grow again.
func TestStepsShrink(t *testing.T) {
	var s stepSize
	require.EqualValues(t, 1000, s.nextLimit(1000))
	s.recordRefusal()
	require.EqualValues(t, 500, s.nextLimit(1000))
	s.recordRefusal()
	require.EqualValues(t, 250, s.nextLimit(1000))
	require.EqualValues(t, 500, s.nextLimit(1000))
	for range 100 {
		s.recordRefusal()
	}
	require.EqualValues(t, 1, s.nextLimit(1000))
	for s.nextLimit(1000) < 1000 {
	}
}

// After refusals in a row, the leader tries one turn after the other, until one is accepted.
func TestRefusalsInARow(t *testing.T) {
	var s stepSize
	s.nextLimit(1000)
	for i := range 3 {
		s.recordRefusal()
		s.nextLimit(1000)
		require.Equal(t, i+1, s.refusals)
	}
	s.nextLimit(1000)
	require.Zero(t, s.refusals)
}

func TestTheEndOfUnavailabilityShrinksToo(t *testing.T) {
	v := kv.NewMemStore()
	v.Put(kv.AppendRef(kv.AppendID(kv.AppendNumber([]byte{kv.TableExpiry}, 1), 1), kv.Ref{Scope: 1, Name: "a"}), nil)
	var size stepSize
	size.recordRefusal()
	next, err := unavailabilityDue(v, 2, &size)
	require.NoError(t, err)
	require.EqualValues(t, expiryBatch/2, next.message.(*command.ExpireUnavailable).Limit)
}

// Steps that keep apply busy for long shrink, and leave clients as much time as they took.
func TestLongStepsShrinkAndPause(t *testing.T) {
	var s stepSize
	require.Zero(t, s.recordApplyTime(longStep/2))
	require.EqualValues(t, 1000, s.nextLimit(1000))
	require.Equal(t, 3*longStep, s.recordApplyTime(3*longStep))
	require.EqualValues(t, 500, s.nextLimit(1000))
	require.Equal(t, longStep, s.recordApplyTime(longStep))
	require.EqualValues(t, 500, s.nextLimit(1000))
	for range 20 {
		require.Equal(t, time.Second, s.recordApplyTime(time.Hour))
		require.GreaterOrEqual(t, s.nextLimit(1000), uint32(62))
	}
	s.recordApplyTime(0)
	require.EqualValues(t, 125, s.nextLimit(1000))
}
