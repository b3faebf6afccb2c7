package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

func TestRulesProtectReplicas(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "free")
	r := s.must("a", at("ONE"))
	named := func(name string) []*command.ReplicaName { return []*command.ReplicaName{{Scope: "s", Name: name}} }
	dying := []*command.ReplicaChange{{Scope: "s", Name: "a", State: uint32(command.StateBeingDeleted)}}
	version := s.replica("a", "ONE").Revision

	for name, err := range map[string]error{
		"deletion":               try(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: named("a")}),
		"conditional deletion":   try(s, catalogue.DeleteReplicasIf, &command.DeleteReplicasIf{Deletion: &command.DeleteReplicas{Rse: "ONE", Files: named("a")}, Versions: []uint64{version}}),
		"BEING_DELETED":          try(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "ONE", Files: dying}),
		"conditionally the same": try(s, catalogue.UpdateReplicaStatesIf, &command.UpdateReplicaStatesIf{Update: &command.UpdateReplicaStates{Rse: "ONE", Files: dying}, Versions: []uint64{version}}),
		"tombstone":              try(s, catalogue.SetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "a", Rse: "ONE"}}}),
	} {
		require.Equal(t, command.CodeReplicaLocked, command.CodeOf(err), name)
		require.ErrorContains(t, err, r.IDString(), name)
	}
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: named("free")})

	s.endNow(r)
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: named("a")})
}

func TestStatesOfReplicasMoveLocks(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	first, second := s.must("a", at("TWO")), s.must("a", at("TWO|TWO"))
	for _, step := range []struct {
		state     command.ReplicaState
		rule      command.RuleState
		requested bool
	}{
		{command.StateAvailable, command.RuleOK, false},
		{command.StateTemporarilyUnavailable, command.RuleOK, false},
		{command.StateUnavailable, command.RuleStuck, false},
		{command.StateAvailable, command.RuleOK, false},
	} {
		s.setState("TWO", "a", step.state)
		require.Equal(t, step.rule, s.reload(first).State, step.state)
		require.Equal(t, step.rule, s.reload(second).State, step.state)
		require.Equal(t, step.requested, s.request("a", "TWO") != nil)
	}
}

func TestStuckRulesAreTriedAgainLaterAndLater(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	r := s.must("a", at("TWO"))
	for _, pause := range []time.Duration{10 * time.Minute, 20 * time.Minute, 40 * time.Minute} {
		s.setState("TWO", "a", command.StateUnavailable)
		require.Equal(t, command.RuleStuck, s.reload(r).State)
		require.Nil(t, s.request("a", "TWO"))
		s.carryOut(pause - time.Second)
		require.Nil(t, s.request("a", "TWO"), "not before %s", pause)
		s.carryOut(2 * time.Second)
		require.NotNil(t, s.request("a", "TWO"), "after %s", pause)
		require.Equal(t, command.RuleReplicating, s.reload(r).State)
	}
	s.setState("TWO", "a", command.StateAvailable)
	require.Zero(t, s.reload(r).Retries)
}

func TestTombstones(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "kept", "purged", "coming")
	for _, c := range []struct {
		name, at string
		purge    bool
		atOnce   bool
	}{{"kept", "ONE", false, false}, {"purged", "ONE", true, true}, {"coming", "TWO", false, true}} {
		require.Zero(t, s.replica(c.name, "ONE").Tombstone, "no rule, no tombstone")
		r := s.must(c.name, &command.RuleOptions{RseExpression: c.at, PurgeReplicas: c.purge})
		require.Zero(t, s.replica(c.name, c.at).Tombstone)
		s.endNow(r)
		s.gone(r)
		freed := s.replica(c.name, c.at)
		require.NotZero(t, freed.Tombstone)
		require.Equal(t, c.atOnce, freed.Tombstone == 1, c.name)
		s.must(c.name, at(c.at))
		require.Zero(t, s.replica(c.name, c.at).Tombstone, "a new rule takes it away")
	}
	require.Equal(t, command.StateCopying, s.replica("coming", "TWO").State)
}

// bad declares a replica bad.
func (s *store) bad(name, element string) {
	s.t.Helper()
	done(s, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: name, Rse: element}}, Reason: "broken"})
}

func TestBadReplicasAreCopiedAgain(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.files("TWO", "a")
	s.dataset("d", "a", "b")
	set, file := s.must("d", &command.RuleOptions{RseExpression: "ONE", SourceExpression: "THREE"}), s.must("a", at("ONE"))

	s.bad("a", "ONE")
	require.Equal(t, command.StateCopying, s.replica("a", "ONE").State)
	require.Equal(t, "Recovery", s.request("a", "ONE").Activity)
	require.Equal(t, command.RuleReplicating, s.reload(set).State)
	require.Equal(t, command.RuleReplicating, s.reload(file).State)
	require.Empty(t, s.reload(set).SourceExpression, "any source will do now")
	s.setState("ONE", "a", command.StateAvailable)
	require.Equal(t, command.RuleOK, s.reload(set).State)

	s.bad("a", "TWO")
	require.Equal(t, command.StateUnavailable, s.replica("a", "TWO").State, "no rule wants it")
	require.Equal(t, int64(1), s.replica("a", "TWO").Tombstone)
}

func TestTheLastReplicaIsLost(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("d", "a", "b")
	s.dataset("e", "b")
	set, file := s.must("d", at("ONE")), s.must("b", at("TWO"))

	s.bad("b", "ONE")
	s.carryOut(day)
	d := s.file("b")
	require.True(t, d.Lost)
	require.False(t, d.IsLocked())
	require.Equal(t, command.StateUnavailable, s.replica("b", "ONE").State)
	require.Equal(t, int64(1), s.replica("b", "ONE").Tombstone)
	require.Nil(t, s.request("b", "TWO"))
	require.Equal(t, uint64(1), s.reload(set).OK)
	require.Equal(t, command.RuleOK, s.reload(set).State)
	require.Zero(t, s.reload(file).Locks())
	require.Equal(t, uint64(1), s.file("d").Length)
	require.Zero(t, s.file("e").Length)
	for _, state := range []command.BadState{command.BadStateBad, command.BadStateLost} {
		found, err := kv.HasPrefix(s.tx, did.BadStatePrefix(byte(state), 1))
		require.NoError(t, err)
		require.Equal(t, state == command.BadStateLost, found, state)
	}
	err := try(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "d", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "b"}}}},
	}})
	require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(err))
}

func TestABadReplicaWithoutRulesStaysBad(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "other")
	s.must("other", at("ONE"))
	s.bad("a", "ONE")
	require.Equal(t, command.StateBad, s.replica("a", "ONE").State)
	require.False(t, s.file("a").Lost)
}

// A copy would replace the file of another replica, so a rule waits until that one is gone.
func TestRuleWaitsForThePathOfAnotherFile(t *testing.T) {
	s := newStore(t)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: rse.AttributePathAlgorithm, Value: "identity"})
	for scope, placed := range map[string][2]string{"user.a": {"ONE", "b/f"}, "user.a.b": {"TWO", "f"}} {
		done(s, account.AddScope, &command.AddScope{Name: scope, Account: "root"})
		done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: placed[0], Files: []*command.NewFile{{Scope: scope, Name: placed[1], Bytes: 10}}})
	}
	id := s.id()
	done(s, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "user.a", Name: "b/f"}}, Ids: id, Options: at("TWO")})
	require.Equal(t, command.RuleStuck, s.find(id).State)
	require.Equal(t, "a file would get the path of another one at TWO, user.a.b:f", s.find(id).Error)
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "TWO", Files: []*command.ReplicaName{{Scope: "user.a.b", Name: "f"}}})
	s.carryOut(time.Minute)
	require.Equal(t, command.RuleReplicating, s.find(id).State)
}
