package cluster

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testfirewall"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// walled is a fleet behind a firewall, with the log of each node. Its timeouts are long, so that a busy machine
// causes no election.
type walled struct {
	*fleet
	wall testfirewall.Firewall
	logs map[string]*testlog.Buffer
}

func newWalled(t *testing.T, tweak func(*Config), names ...string) *walled {
	t.Helper()
	w := &walled{fleet: newFleet(t, names...), logs: map[string]*testlog.Buffer{}}
	w.tweak = func(c *Config) {
		w.logs[c.NodeID] = &testlog.Buffer{}
		c.Hook, c.Logger = &w.wall, slog.New(slog.NewTextHandler(w.logs[c.NodeID], nil))
		c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, time.Second
		if tweak != nil {
			tweak(c)
		}
	}
	t.Cleanup(func() {
		for name, log := range w.logs {
			if t.Failed() {
				t.Logf("log of %s:\n%s", name, log.String())
			}
		}
	})
	w.startAll()
	w.voters(len(names))
	return w
}

// outlastStalls is for tests that count terms.
func outlastStalls(c *Config) {
	c.Heartbeat, c.Election, c.Lease = 4*time.Second, 4*time.Second, 4*time.Second
}

func (w *walled) logged(name, text string) int { return strings.Count(w.logs[name].String(), text) }

// refusesWith waits until a node is not ready for a reason, and requires that writes and the status give the same one.
func (w *walled) refusesWith(name, reason string) Status {
	w.t.Helper()
	n := w.nodes[name]
	eventually(w.t, func() bool {
		err := n.Ready(deadline(w.t))
		return err != nil && strings.Contains(err.Error(), reason) && n.watch.NoQuorum() != nil
	}, "%s does not say %q", name, reason)
	_, err := n.Propose(deadline(w.t), command.TypeAddScope, "root", []byte("refused"))
	require.Equal(w.t, command.CodeNoLeader, command.CodeOf(err), "%v", err)
	require.ErrorContains(w.t, err, reason)
	s := n.Status(w.t.Context())
	require.Equal(w.t, health.NoLeader, s.Writes.Cause)
	require.Contains(w.t, s.Writes.Reason, reason)
	return s
}

func (w *walled) alarms(name string, count int) {
	w.t.Helper()
	eventually(w.t, func() bool { return w.nodes[name].core.Alarms.Count(alarm.LeaderUnreachable) == count }, "%s has not %d alarms", name, count)
}

// An idle leader whose port is closed hands over. It then says why it has no leader, and no log is flooded.
func TestLeaderWithClosedPortHandsOver(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, nil, "a", "b", "c")
	old, others := w.leader(), w.followers()
	w.wall.Block(testfirewall.Everyone, w.addrs[old])
	eventually(t, func() bool { return w.leader() != old }, "%s does not hand over", old)
	for _, name := range others {
		w.add(name, "x")
		require.Equal(t, 1, w.logged(name, old+" is the leader, but this node cannot reach it at "+w.addrs[old]))
	}
	reason := w.leader() + " is the leader, but cannot reach this node at " + w.addrs[old]
	s := w.refusesWith(old, reason)
	require.Equal(t, 0, s.Voters().Tolerance(), "it counts itself: %s", listing(s.Members))

	before := map[string]int{}
	eventually(t, func() bool { return w.logged(old, reason) > 0 }, "the cause is not logged")
	for _, name := range w.names {
		before[name] = w.logged(name, "vote") + w.logged(name, "lection")
	}
	time.Sleep(4 * time.Second) // two election timeouts at least
	for _, name := range w.names {
		require.LessOrEqual(t, w.logged(name, "vote")+w.logged(name, "lection"), before[name]+1, name)
	}
	require.Equal(t, 1, w.logged(old, reason))
	w.wall.Open()
	w.add(old, "x")
}

// The successor is a voter that the others can dial, not just one that the leader can.
func TestSuccessorCanBeDialled(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, outlastStalls, "a", "b", "c", "d", "e")
	old, others := w.leader(), w.followers()
	for _, from := range others[1:] { // only the first follower stays open to all
		for _, to := range others[1:] {
			w.wall.Block(from, w.addrs[to])
		}
	}
	term := w.nodes[old].core.Raft().CurrentTerm()
	w.wall.Block(testfirewall.Everyone, w.addrs[old])
	eventually(t, func() bool { return w.leader() != old }, "%s does not hand over", old)
	require.Equal(t, others[0], w.leader())
	require.Equal(t, term+1, w.nodes[others[0]].core.Raft().CurrentTerm())
}

// If a minority cannot dial the leader, or no other voter could win an election, the leader stays and raises an alarm.
func TestUnreachableLeaderStays(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, names := range map[string][]string{"minority": {"a", "b", "c"}, "no successor": {"a", "b"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWalled(t, outlastStalls, names...)
			leader, cut := w.leader(), w.followers()[0]
			term := w.nodes[leader].core.Raft().CurrentTerm()
			w.wall.Block(cut, w.addrs[leader])
			w.alarms(leader, 1)
			reason := leader + " is the leader, but this node cannot reach it at " + w.addrs[leader]
			w.refusesWith(cut, reason)
			require.Equal(t, 1, w.logged(cut, reason))
			w.add(leader, "x")
			w.wall.Open()
			w.alarms(leader, 0)
			w.add(cut, "x")
			require.Equal(t, term, w.nodes[leader].core.Raft().CurrentTerm())
		})
	}
}

// A voter that has lost the leader in both directions learns from the others that there is no election.
func TestVoterApartFromLeader(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, nil, "a", "b", "c")
	leader, cut := w.leader(), w.followers()[0]
	w.wall.Block(cut, w.addrs[leader])
	w.wall.Block(leader, w.addrs[cut])
	w.refusesWith(cut, leader+" is the leader, but it and this node cannot reach each other")
}

// A new node that advertises an address at which it does not listen says so.
func TestWrongAdvertisedAddress(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var w *walled
	w = newWalled(t, func(c *Config) {
		if c.NodeID == "new" {
			c.ClusterAdvertise = w.addrs["nowhere"]
		}
	}, "a")
	w.place("new")
	w.place("nowhere")
	w.wipe("new")
	w.start("new")
	w.refusesWith("new", "no leader has reached this node at "+w.addrs["nowhere"]+" since it joined; check --cluster-advertise")
}

// A transfer that works is reported so, although the old leader never hears from the new one and disks are slow.
func TestSlowTransferSucceeds(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var slow atomic.Bool
	w := newWalled(t, func(c *Config) {
		c.PollInterval = 2 * time.Second // the operator is faster than the leader
		c.WriteLogFirst = true
		c.RefuseAppend = func() error {
			if slow.Load() {
				time.Sleep(800 * time.Millisecond) // most of an election timeout
			}
			return nil
		}
	}, "a", "b", "c")
	old, next := w.leader(), w.followers()[0]
	slow.Store(true)
	ctx, stop := context.WithCancel(t.Context())
	written := make(chan struct{})
	go func() {
		defer close(written)
		for ctx.Err() == nil {
			_, _ = proposeFor(w.nodes[old], 100*time.Millisecond, "x")
			time.Sleep(10 * time.Millisecond)
		}
	}()
	defer func() { stop(); <-written }()
	last := w.nodes[old].core.Raft().LastIndex()
	eventually(t, func() bool { return w.nodes[old].core.Raft().LastIndex() > last+1 }, "nothing is written")
	w.wall.Block(testfirewall.Everyone, w.addrs[old])
	require.NoError(t, changeAt(t, w.nodes[old], members.Change{Action: members.Lead, Member: next}))
	require.True(t, w.nodes[next].IsLeader())
}

// A member that answers no poll but acknowledges heartbeats is not dead. Once they fail too, it is.
func TestAcknowledgingMemberIsNotRemoved(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var after atomic.Int64 // 0 at first: on a busy machine, a member needs longer than the limit to start
	w := newWalled(t, func(c *Config) {
		c.Rules = func() voters.Rules { return voters.Rules{RemoveDeadAfter: time.Duration(after.Load())} }
	}, "a", "b", "c")
	after.Store(int64(time.Second))
	leader, mute := w.nodes[w.leader()], w.followers()[0]
	w.nodes[mute].watch.Notify(deadline(t), true) // from now on it refuses polls, while Raft keeps running
	eventually(t, func() bool {
		since := leader.watch.Peer(w.nodes[mute].core.ServerID()).Failing
		return !since.IsZero() && time.Since(since) > 3*time.Second
	}, "%s still answers", mute)
	require.Equal(t, 3, leader.core.Voters())

	sent := leader.core.Progress.Installing(raft.ServerID(w.nodes[mute].core.ServerID()))
	w.wall.Block(testfirewall.Everyone, w.addrs[mute])
	never(t, func() bool { return leader.core.Voters() == 2 }, 4*time.Second, 50*time.Millisecond, "removed during its snapshot")
	sent()
	eventually(t, func() bool { return leader.core.Voters() == 2 }, "%s is not removed", mute)
}
