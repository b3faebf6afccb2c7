package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/command"
)

func TestRuleLocksTheFilesOfADataset(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("d", "a", "b")

	r, err := s.add("d", "ONE", 1)
	require.NoError(t, err)
	require.Equal(t, command.RuleOK, r.State)
	require.Equal(t, uint64(2), r.OK)
	require.Equal(t, []uint64{r.Number}, s.file("a").Replicas[0].Locks)

	s.files("TWO", "c")
	s.attach("d", "c")
	r = s.reload(r)
	require.Equal(t, command.RuleReplicating, r.State, "c has to come from TWO")
	require.Equal(t, command.StateCopying, s.file("c").Replicas[0].State)

	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "ONE", Files: []*command.ReplicaChange{
		{Scope: "s", Name: "c", State: uint32(command.StateAvailable)},
	}})
	r = s.reload(r)
	require.Equal(t, command.RuleOK, r.State)
	require.Equal(t, uint64(3), r.OK)

	done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: "d", Children: []*command.DIDName{{Scope: "s", Name: "a"}}})
	require.Equal(t, uint64(2), s.reload(r).OK)
	require.Empty(t, s.file("a").Replicas[0].Locks)
	require.NotZero(t, s.file("a").Replicas[0].Tombstone)
}
