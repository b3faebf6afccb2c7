package cluster

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A node that is cut off from the majority refuses writes and linearizable reads within two seconds
// and says who is missing, be it the leader or a follower; a follower that is cut off from the leader
// alone waits. A member that comes back is used again.
func TestLostQuorumIsReportedQuickly(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b", "c")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		f.tweak = func(c *Config) { c.Hook = rejectingInMemory{&rejecting{Network: f.net}, f.wide} }
		f.startAll()
		f.voters(3)
		for _, name := range []string{f.leader(), f.followers()[0]} {
			cut := f.nodes[name]
			f.net.Isolate(name)
			began := time.Now()
			_, err := cut.Propose(deadline(t), command.TypeAddScope, "root", []byte("lost"))
			require.Less(t, time.Since(began), cut.core.Config.ProposeTimeout/2, "it has waited for a leader")
			require.Contains(t, []command.Code{command.CodeNoLeader, command.CodeUnknownOutcome}, command.CodeOf(err), "%v", err)

			began = time.Now()
			_, err = cut.Propose(deadline(t), command.TypeAddScope, "root", []byte("never sent"))
			require.Equal(t, command.CodeNoLeader, command.CodeOf(err), "%v", err)
			_, readErr := cut.ReadIndex(deadline(t))
			require.Equal(t, command.CodeNoLeader, command.CodeOf(readErr), "%v", readErr)
			readyErr := cut.Ready(deadline(t))
			require.Equal(t, command.CodeNoLeader, command.CodeOf(readyErr), "%v", readyErr)
			require.Less(t, time.Since(began), time.Second)
			for _, told := range []error{err, readErr, readyErr} {
				require.ErrorContains(t, told, "no leader: 1 of 3 voters reachable (")
				require.ErrorContains(t, told, "; retry when a majority is back")
			}
			for _, m := range cut.Status(t.Context()).Members {
				require.Equal(t, m.Name == name, m.Reachable, m.Name)
				require.Equal(t, m.Name != name, !m.UnreachableSince.IsZero(), m.Name)
				if m.Name != name {
					require.ErrorContains(t, err, m.Name)
					require.WithinDuration(t, began, m.UnreachableSince, 10*time.Second)
				}
			}
			require.EqualValues(t, 1, cut.watch.ReachableVoters())

			f.net.Rejoin(name)
			f.ready(name)
			f.add(name, "x")
			require.Zero(t, cut.machine.counter("never sent"))
		}
	})
}

// The reads that wait when the quorum is lost fail too, without waiting for their deadline.
func TestWaitingReadLearnsOfLostQuorum(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	name := f.followers()[0]
	f.net.Isolate(name)
	ctx := deadline(t)
	_, err := f.nodes[name].ReadIndex(ctx)
	require.Equal(t, command.CodeNoLeader, command.CodeOf(err), "%v", err)
	require.ErrorContains(t, err, "1 of 3 voters reachable")
	require.NoError(t, ctx.Err(), "the read has waited for its deadline")
}

// While a majority can be reached a write waits for the next leader.
func TestWriteWaitsForTheNextLeader(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) {
		c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, 700*time.Millisecond
	}
	f.startAll()
	f.voters(3)
	follower := f.followers()[0]
	f.net.Isolate(f.leader())
	f.add(follower, "x") // takes an election of several seconds
	require.NoError(t, f.nodes[follower].watch.Enough().Err())
}

// A leader names the members that it cannot reach, readiness does too, and both forget it when they
// are back.
func TestMissingMembersAreNamed(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	gone := f.followers()[0]
	f.net.Isolate(gone)
	var other string
	for _, name := range f.names {
		if name != gone && name != f.leader() {
			other = name
		}
	}
	for _, name := range []string{f.leader(), other} {
		eventually(t, func() bool {
			missing, err := f.nodes[name].ReadyWithout(context.Background())
			return err == nil && len(missing) == 1 && missing[0].Name == gone && time.Since(missing[0].Since) < time.Minute
		}, "%s does not name %s", name, gone)
		for _, m := range f.nodes[name].Status(t.Context()).Members {
			require.Equal(t, m.Name == gone, !m.UnreachableSince.IsZero(), m.Name)
		}
	}
	require.EqualValues(t, 2, f.nodes[f.leader()].watch.ReachableVoters())
	require.EqualValues(t, -1, f.nodes[other].watch.ReachableVoters())
	f.net.Rejoin(gone)
	eventually(t, func() bool {
		missing, err := f.nodes[f.leader()].ReadyWithout(context.Background())
		return err == nil && len(missing) == 0
	}, "%s is back", gone)
}

// A leader whose heartbeats fail takes nothing into its log that it could not refuse for sure
// later.
func TestCutLeaderAppendsNothing(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) { c.Heartbeat, c.Election, c.Lease = 3*time.Second, 3*time.Second, 3*time.Second }
	f.startAll()
	f.voters(3)
	leader := f.nodes[f.leader()]
	f.net.Isolate(leader.core.Config.NodeID)
	eventually(t, leader.watch.Cut.Load, "the leader does not notice")
	require.True(t, leader.core.IsLeader(), "its lease holds")
	last := leader.core.Raft().LastIndex()
	_, err := proposeFor(leader, 200*time.Millisecond, "x")
	require.Contains(t, []command.Code{command.CodeDeadline, command.CodeNoLeader}, command.CodeOf(err), "surely not done: %v", err)
	require.Equal(t, last, leader.core.Raft().LastIndex())
	f.net.Rejoin(leader.core.Config.NodeID)
	f.add(leader.core.Config.NodeID, "x")
}

// A leader that becomes the only voter while its heartbeats fail still appends.
func TestLastVoterIsNotCutOff(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	f.startAll()
	f.add("a", "x")
	a := f.nodes["a"]
	a.watch.Cut.Store(true) // the heartbeats to a voter failed before it was removed; no voter is left to reset this
	a.watch.Wake()
	_, err := proposeFor(a, 5*time.Second, "y")
	require.NoError(t, err)
}

// The hand-over at a stop ends with the time for the stop, also where Raft does not move because
// its disk hangs.
func TestHandOverIsBounded(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b", "c")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		disks := map[string]*slowDisk{"a": {}, "b": {}, "c": {}}
		f.tweak = func(c *Config) { c.RefuseAppend = disks[c.NodeID].write }
		f.startAll()
		f.voters(3)
		leader := f.nodes[f.leader()]
		defer disks[leader.core.Config.NodeID].hang()()
		_, err := proposeFor(leader, 200*time.Millisecond, "x")
		require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err), "%v", err)
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond)
		defer cancel()
		began := time.Now()
		leader.HandOver(ctx)
		require.Less(t, time.Since(began), time.Second)
	})
}
