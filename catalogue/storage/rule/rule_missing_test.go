package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// lose deletes the record of a rule. Everything that names the rule stays, as in a damaged store.
func (s *store) lose(r *rule.Rule) {
	s.tx.Delete(kv.AppendNumber([]byte{kv.TableRule}, r.Number))
}

// doneDamaged runs a command on a damaged store, so nothing is checked but that it ends.
func doneDamaged[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) {
	s.t.Helper()
	s.revision += 1_000_000
	s.now += 1000
	at := kv.Stamp{Revision: s.revision, Time: s.now, Issuer: "root"}
	_, err := run(s.tx, at, c)
	require.NoError(s.t, err)
	require.NoError(s.t, rule.Follow(s.tx, at))
}

// A panic at apply would stop every node.
func TestLocksOfAMissingRuleStopNoNode(t *testing.T) {
	declare := &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "ONE"}}, Reason: "broken"}
	restore := &command.UpdateReplicaStates{Rse: "TWO", Files: []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateAvailable)}}}

	t.Run("one of two", func(t *testing.T) {
		s := newStore(t)
		s.files("ONE", "a")
		s.files("TWO", "a")
		gone, kept := s.must("a", at("ONE")), s.must("a", at("ONE|ONE"))
		s.lose(gone)
		doneDamaged(s, catalogue.DeclareBad, declare)
		require.Equal(t, command.StateCopying, s.replica("a", "ONE").State)
		require.Equal(t, kept.Number, s.request("a", "ONE").Rule)
	})
	t.Run("the only one", func(t *testing.T) {
		s := newStore(t)
		s.files("ONE", "a")
		s.files("TWO", "a")
		gone := s.must("a", at("ONE"))
		s.must("a", at("TWO")) // else there are no rules to follow
		s.lose(gone)
		doneDamaged(s, catalogue.DeclareBad, declare)
		require.Empty(t, s.replica("a", "ONE").Locks)
		require.Nil(t, s.request("a", "ONE"))
	})
	t.Run("a copy turns out good", func(t *testing.T) {
		s := newStore(t)
		s.files("ONE", "a")
		s.files("TWO", "a")
		gone := s.must("a", at("ONE"))
		s.must("a", at("TWO"))
		s.bad("a", "ONE")
		s.bad("a", "TWO")
		s.lose(gone)
		doneDamaged(s, catalogue.UpdateReplicaStates, restore)
		require.Equal(t, command.StateAvailable, s.replica("a", "TWO").State)
	})
}

func TestARuleThatWaitsForAMissingOneCanBeFreed(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	parent, child := s.must("a", at("ONE")), s.must("a", at("TWO"))
	done(s, rule.Update, &command.UpdateRule{Id: parent.ID[:], Child: child.ID[:]})
	s.lose(child)
	doneDamaged(s, rule.Update, &command.UpdateRule{Id: parent.ID[:], Child: []byte{}})
	require.Zero(t, s.reload(parent).Child)
}
