package did

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestReleaseAndSurvivorEndWithTheTombstone(t *testing.T) {
	leased := Replica{
		RSE: 1, State: command.StateBeingDeleted, Leased: true, Tombstone: 90, Survivor: 300,
		Release: Release{command.DeletedByRule, 7, [ruleIDBytes]byte{1, 2}},
	}
	stored := func(r Replica) *DID {
		d, err := ParseRecord(AppendRecord(nil, &DID{Type: command.TypeFile, Replicas: []Replica{r}}))
		require.NoError(t, err)
		return d
	}
	require.Equal(t, leased, stored(leased).Replicas[0])
	require.EqualValues(t, 90, stored(leased).HeldUntil(300, 89))
	require.Zero(t, stored(leased).HeldUntil(300, 90))

	kept := leased
	kept.State, kept.Tombstone = command.StateAvailable, 0
	require.Equal(t, Replica{RSE: 1, State: command.StateAvailable}, stored(kept).Replicas[0])
}
