package monitoring

import (
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testfirewall"
)

// watched is a real cluster behind a firewall. The instance of a node is its name.
type watched struct {
	*testcluster.Cluster
	targets
	wall  testfirewall.Firewall
	names []string
	ports map[string]string // the cluster addresses, by name
}

func startWatched(t *testing.T, nodes int) *watched {
	t.Helper()
	if testing.Short() {
		t.Skip("real clusters are left out with -short")
	}
	if _, err := exec.LookPath("promtool"); err != nil {
		fmt.Println("SKIP", t.Name()+": promtool is not here (Debian: prometheus)")
		t.SkipNow()
	}
	w := &watched{targets: targets{}, ports: map[string]string{}}
	w.Cluster = testcluster.Start(t, nodes, func(c *node.Config) {
		w.names = append(w.names, c.NodeID)
		w.targets[c.NodeID], w.ports[c.NodeID], c.Hook = c.HTTPAdvertise, c.ClusterAdvertise, &w.wall
		c.Timing.PollInterval = 100 * time.Millisecond
		c.Timing.LinkInterval = time.Hour // a slow run must not add DappleLinkBroken
		if nodes > 1 {                    // a busy machine must not cause an election
			c.Timing.Heartbeat, c.Timing.Election, c.Timing.Lease = time.Second, time.Second, time.Second
		}
	})
	return w
}

func series(name, instance, more string) string {
	return fmt.Sprintf(`%s{job="dapple",instance=%q%s}`, name, instance, more)
}

// roles waits until no alert fires, and returns who leads and who follows.
func (w *watched) roles(t *testing.T) (leader string, followers []string) {
	t.Helper()
	s := w.fire(t)
	for _, name := range w.names {
		if s[series("dapple_raft_is_leader", name, "")] == "1" {
			leader = name
		} else {
			followers = append(followers, name)
		}
	}
	return leader, followers
}

func (w *watched) stop(name string) { w.StopNode(slices.Index(w.names, name)) }

func TestAlertsForVotersThatAreCutOff(t *testing.T) {
	t.Parallel()
	w := startWatched(t, 5)
	leader, followers := w.roles(t)
	w.wall.Block(testfirewall.Everyone, w.ports[followers[0]])
	s := w.fire(t, "DappleNodeWithoutLeader "+followers[0], "DappleMemberUnreachable")
	cut, healthy := fmt.Sprintf(",peer=%q", followers[0]), fmt.Sprintf(",peer=%q", followers[1])
	require.Equal(t, "0", s[series("dapple_cluster_peer_reachable", leader, cut)])
	require.Equal(t, "1", s[series("dapple_cluster_peer_reachable", leader, healthy)])
	require.Regexp(t, "^[1-9]", s[series("dapple_cluster_peer_failures_total", leader, cut)])
	require.Contains(t, s, series("dapple_cluster_peer_lag_entries", leader, healthy))

	w.wall.Block(testfirewall.Everyone, w.ports[followers[1]])
	w.fire(t, "DappleNodeWithoutLeader "+followers[0], "DappleNodeWithoutLeader "+followers[1], "DappleNoSpareNode", "DappleMemberUnreachable", "DappleMemberUnreachable")
	w.wall.Open()
	w.fire(t)
}

func TestAlertsForLeaderThatCannotBeDialled(t *testing.T) {
	t.Parallel()
	w := startWatched(t, 3)
	leader, followers := w.roles(t)
	w.wall.Block(followers[0], w.ports[leader])
	w.fire(t, "DappleAlarm", "DappleNodeWithoutLeader "+followers[0])
	w.wall.Block(testfirewall.Everyone, w.ports[leader]) // it hands over, and the next leader cannot reach it
	w.fire(t, "DappleNodeWithoutLeader "+leader, "DappleNoSpareNode", "DappleMemberUnreachable")
	w.wall.Open()
	w.fire(t)

	w.stop(followers[0])
	w.stop(followers[1])
	w.fire(t, "DappleNoLeader", "DappleWritesRefused", "DappleNodeDown "+followers[0], "DappleNodeDown "+followers[1])
	w.stop(leader)
	w.fire(t, "DappleNoLeader", "DappleWritesRefused", "DappleNodeDown "+followers[0], "DappleNodeDown "+followers[1], "DappleNodeDown "+leader)
}

func TestAlertsForTooFewVoters(t *testing.T) {
	t.Parallel()
	w := startWatched(t, 3)
	leader, followers := w.roles(t)
	api, err := client.New(client.Config{URLs: []string{w.targets[leader]}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	w.stop(followers[0])
	before := w.fire(t, "DappleNoSpareNode", "DappleMemberUnreachable", "DappleNodeDown "+followers[0])

	require.NoError(t, api.RemoveMember(t.Context(), followers[0], client.MemberChange{}))
	delete(w.targets, followers[0])
	two := w.fire(t, "DappleTooFewVoters")
	gone := fmt.Sprintf(",peer=%q", followers[0])
	for _, name := range []string{"reachable", "failures_total", "lag_entries"} {
		require.Contains(t, before, series("dapple_cluster_peer_"+name, leader, gone))
		require.NotContains(t, two, series("dapple_cluster_peer_"+name, leader, gone))
	}

	require.NoError(t, api.SetMemberRole(t.Context(), followers[1], "learner", client.MemberChange{Force: true}))
	one := w.fire(t)
	require.NoError(t, judge(t, []phase{{two, time.Hour}, {one, time.Hour}}, []string{"DappleTooFewVoters"}))
	require.NoError(t, judge(t, []phase{{two, time.Hour}, {one, 25 * time.Hour}}, nil), "a single voter pages forever")
}

func TestAlertsForTwoClusters(t *testing.T) {
	t.Parallel()
	first, second := startWatched(t, 1), startWatched(t, 3)
	first.fire(t)
	leader, followers := second.roles(t)
	both := targets{"single": first.URLs()[0]}
	maps.Copy(both, second.targets)
	s := both.fire(t, "DappleTwoClusters")

	maps.DeleteFunc(s, func(name, _ string) bool { return metricName.FindString(name) == "dapple_cluster_info" })
	require.NoError(t, judge(t, []phase{{s, time.Hour}}, []string{"DappleTwoClusters"}), "version 0.2.0 reports no cluster id")
	delete(both, leader)
	delete(both, followers[0])
	both.fire(t, "DappleTwoClusters", "DappleTooFewVoters") // one leader, and a follower of the other cluster
}
