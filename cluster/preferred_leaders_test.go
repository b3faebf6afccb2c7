package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport/transporttest"
)

// keepsLeader requires that no election takes place for twice the time after which the leadership would return.
func (w *walled) keepsLeader() {
	w.t.Helper()
	n := w.nodes[w.leader()].core
	term := n.Raft().CurrentTerm()
	require.Never(w.t, func() bool { return n.Raft().CurrentTerm() != term }, 60*n.Config.PollInterval, 20*time.Millisecond)
}

func (w *walled) comesTo(name string) {
	w.t.Helper()
	eventually(w.t, func() bool { return w.leader() == name }, "%s does not become the leader", name)
}

// The leadership goes to a preferred voter, stays there, and returns after a restart. Unknown names are logged.
func TestLeadershipReturnsToPreferredVoter(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, func(c *Config) { c.PreferredLeaders = []string{"c", "typo"} }, "a", "b", "c")
	w.comesTo("c")
	w.keepsLeader()
	eventually(t, func() bool { return w.logged("c", "names=typo") == 1 }, "the unknown name is not reported once")
	w.close(w.nodes["c"])
	w.add("a", "x")
	w.start("c")
	w.comesTo("c")
}

// Nodes that prefer each other do not pass the leadership around.
func TestPreferredLeadersDiffer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	next := map[string]string{"a": "b", "b": "c", "c": "a"}
	w := newWalled(t, func(c *Config) { c.PreferredLeaders = []string{next[c.NodeID]} }, "a", "b", "c")
	w.keepsLeader()
}

// A preferred voter does not get the leadership while a member that reaches the present leader cannot dial it.
func TestPreferredVoterMustBeReachable(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, func(c *Config) { c.PreferredLeaders = []string{"c"} }, "a", "b", "c")
	w.comesTo("c")
	w.wall.Block("b", w.addrs["c"])                // first, or the leadership could return before the wall stands
	for limit := deadline(t); w.leader() != "a"; { // c may also hand over by itself
		require.NoError(t, limit.Err(), "a does not become the leader")
		if err := w.change(w.leader(), members.Lead, "a"); err != nil {
			t.Log(err)
			time.Sleep(20 * time.Millisecond)
		}
	}
	w.keepsLeader()
	w.wall.Open()
	w.comesTo("c")
}

// A silent member does not delay the polls of the others: they are polled several times during one call to it.
func TestSilentMemberDelaysNoPoll(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) { c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, time.Second }
	f.startAll()
	f.voters(3)
	leader, silent, other := f.nodes[f.leader()], f.nodes[f.followers()[0]], f.nodes[f.followers()[1]]
	f.net.Set(silent.core.Config.NodeID, leader.core.Config.NodeID, transporttest.Fault{Drop: true})
	defer f.net.Rejoin(silent.core.Config.NodeID)
	answers := map[int]map[time.Time]bool{} // of the other member, by the failures of the silent one
	eventually(t, func() bool {
		failures := leader.watch.Peer(silent.core.ServerID()).Failures
		if answers[failures] == nil {
			answers[failures] = map[time.Time]bool{}
		}
		answers[failures][leader.watch.Polls.Get(other.core.ServerID()).At] = true
		return failures > 0 && len(answers[failures]) > 3
	}, "the polls wait for the silent member")
}
