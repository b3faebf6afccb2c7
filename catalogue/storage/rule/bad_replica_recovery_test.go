package rule_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// leaseDeletions returns the names and RSEs of what a reaper gets to delete.
func (s *store) leaseDeletions(greedy bool) (doomed []string) {
	s.t.Helper()
	s.revision += 1_000_000
	s.now += 1000
	answer, err := job.LeaseDeletions(s.tx, kv.Stamp{Revision: s.revision, Time: s.now, Issuer: "root"}, &command.LeaseDeletions{
		Limit: 100, Seconds: 60, Greedy: greedy, KeepsLastCopies: true,
	})
	require.NoError(s.t, err)
	require.NoError(s.t, invariants.Check(s.tx))
	var leased command.Leased
	require.NoError(s.t, proto.Unmarshal(answer, &leased))
	for _, job := range leased.Jobs {
		doomed = append(doomed, job.Name+" at "+job.Rse)
	}
	return doomed
}

// A replica that was a cache, was bad, and is wanted again, is not deleted as the cache that it was.
func TestReplicaThatIsWantedAgainIsNotDeleted(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10, Tombstone: 5}}})
	s.must("a", at("ONE"))
	s.bad("a", "TWO")
	require.Equal(t, command.StateUnavailable, s.replica("a", "TWO").State)
	s.must("a", at("TWO"))
	s.setState("TWO", "a", command.StateAvailable)
	require.Empty(t, s.leaseDeletions(true), "both are locked")
}

func TestReplicasOfALostFileAreDeleted(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.must("a", at("ONE"))
	s.bad("a", "ONE")
	s.carryOut(day)
	require.True(t, s.file("a").Lost)
	require.Equal(t, []string{"a at ONE"}, s.leaseDeletions(false))
}

// A mover that deletes a replica may still do so after a new copy has arrived. So the rule requests
// no copy until the deletion is done.
func TestRuleWaitsForADeletion(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.files("TWO", "b")
	s.dataset("d", "a")
	r := s.must("d", at("ONE"))
	s.setState("ONE", "b", command.StateBeingDeleted)
	s.attach("d", "b")
	require.Equal(t, command.StateBeingDeleted, s.replica("b", "ONE").State)
	require.Empty(t, s.replica("b", "ONE").Locks)
	require.Nil(t, s.request("b", "ONE"))
	require.Equal(t, command.RuleStuck, s.reload(r).State)
	require.Contains(t, s.reload(r).Error, "deleted")

	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "b"}}})
	s.carryOut(time.Hour)
	require.NotNil(t, s.request("b", "ONE"))
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
}

// A rule for a large collection locks its files in several commands. None of the files may be
// deleted before it is locked.
func TestFilesThatARuleHasNotLockedYetStay(t *testing.T) {
	s := newStore(t)
	names := make([]string, 1100)
	for i := range names {
		names[i] = fmt.Sprintf("f%04d", i)
	}
	s.files("ONE", names...)
	s.dataset("d", names...)
	s.container("c", "d")
	c := &command.SetTombstones{}
	for _, name := range names {
		c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: "ONE"})
	}
	done(s, catalogue.SetTombstones, c)
	r := s.must("c", at("ONE"))
	require.Equal(t, command.RuleReplicating, r.State)
	require.Empty(t, s.leaseDeletions(true))
	done(s, rule.CarryOut, &command.CarryOutRules{Limit: 2000})
	require.Equal(t, uint64(len(names)), s.reload(r).OK)
}
