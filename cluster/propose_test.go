package cluster

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// A command that is too large fails alone; those that wait beside it do not.
func TestTooLargeFailsAlone(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for _, names := range [][]string{{"a"}, {"a", "b"}} {
		t.Run(fmt.Sprint(len(names)), func(t *testing.T) {
			f := newFleet(t, names...)
			f.tweak = func(c *Config) {
				// An answer that comes too late would leave the outcome open.
				c.ForwardTimeout, c.RPCTimeout = patience, patience
				c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, time.Second
			}
			f.startAll()
			f.voters(len(names))
			at := f.leader()
			if len(names) > 1 {
				at = f.followers()[0]
			}
			huge := make([]byte, 3<<20)
			_, _ = rand.NewChaCha8([32]byte{}).Read(huge)
			var all sync.WaitGroup
			for i := range 20 {
				all.Go(func() { f.add(at, fmt.Sprint("small", i)) })
			}
			_, err := f.nodes[at].Propose(deadline(t), command.TypeAddScope, "root", huge)
			require.Equal(t, command.CodeTooLarge, command.CodeOf(err), "%v", err)
			_, err = f.nodes[at].Propose(deadline(t), command.TypeAddScope, "root", make([]byte, 9<<20))
			require.Equal(t, command.CodeTooLarge, command.CodeOf(err), "%v", err)
			all.Wait()
			require.Zero(t, f.nodes[at].machine.counter(string(huge[:64])))
		})
	}
}

// If the state machine hangs, commands in flight have an unknown outcome and those over the limit
// are refused. Everything works again afterwards.
func TestQueueFullAndUnknown(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	f.tweak = func(c *Config) { c.QueueCommands, c.GroupsInFlight, c.GroupCommands = 4, 1, 1 }
	f.startAll()
	f.add("a", "x")
	release := f.nodes["a"].machine.hold()
	codes := make(chan command.Code, 4)
	for i := range 4 {
		go func() {
			_, err := proposeFor(f.nodes["a"], 500*time.Millisecond, fmt.Sprint("y", i))
			codes <- command.CodeOf(err)
		}()
	}
	eventually(t, func() bool { return f.nodes["a"].Queue.Admission.Pending().Commands == 4 }, "the queue does not fill")
	_, err := proposeFor(f.nodes["a"], time.Second, "z")
	require.Equal(t, command.CodeQueueFull, command.CodeOf(err), "%v", err)
	got := map[command.Code]int{}
	for range 4 {
		got[<-codes]++
	}
	require.Equal(t, map[command.Code]int{command.CodeUnknownOutcome: 1, command.CodeDeadline: 3}, got)
	release()
	f.add("a", "x")
	f.counted("a", "x", 2)
	require.Zero(t, f.nodes["a"].machine.counter("z"))
}

// Late answers are noted where the command came in, at the leader and elsewhere, and so is a
// refusal of the leader.
func TestLatenessAndRefusalsAreNoted(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.tweak = func(c *Config) {
		patientElections(c) // a new leader resets the measurements
		c.QueueCommands = 4
	}
	f.startAll()
	f.voters(2)
	leader, follower := f.nodes[f.leader()], f.nodes[f.followers()[0]]
	f.add(follower.core.Config.NodeID, "x")
	waiting := func(count int) func() bool {
		return func() bool { return leader.Queue.Admission.Pending().Commands == count }
	}
	release := leader.machine.hold()
	var all sync.WaitGroup
	for _, m := range []*member{leader, follower} {
		all.Go(func() { f.add(m.core.Config.NodeID, "x") })
	}
	eventually(t, waiting(2), "the commands do not arrive")
	for _, m := range []*member{leader, follower} {
		m.Queue.Admission.NewLeader()
		m.Queue.Admission.Answered(time.Millisecond, false)
	}
	<-time.After(120 * time.Millisecond) // longer than what answers are measured in
	release()
	all.Wait()
	for _, m := range []*member{leader, follower} {
		measured := m.Queue.Admission.Measured()
		require.Positive(t, measured.SlowWindows, m.core.Config.NodeID)
		require.Zero(t, measured.LeaderRefused, m.core.Config.NodeID)
	}

	release = leader.machine.hold()
	for range 4 {
		all.Go(func() { f.add(leader.core.Config.NodeID, "y") })
	}
	eventually(t, waiting(4), "the leader's queue does not fill")
	_, err := proposeFor(follower, 5*time.Second, "z")
	require.Equal(t, command.CodeQueueFull, command.CodeOf(err), "%v", err)
	require.NotZero(t, follower.Queue.Admission.Measured().LeaderRefused)
	release()
	all.Wait()
}

// A new leader resets the baseline of fast answers, since its predecessor may have been faster.
func TestNewLeaderResetsTheLimiter(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	at := f.nodes[f.followers()[0]]
	f.add(at.core.Config.NodeID, "x")
	fastest := func() time.Duration { return at.Queue.Admission.Measured().Fastest }
	at.Queue.Admission.Answered(1, false)
	f.add(at.core.Config.NodeID, "x")
	require.EqualValues(t, 1, fastest())
	f.stop(f.leader())
	f.add(at.core.Config.NodeID, "x")
	require.Greater(t, fastest(), time.Duration(1))
}

// If the state machine has closed a sequence, the node registers a new one and the command continues
// in it.
func TestSequenceIsReplaced(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	for _, name := range f.names {
		f.add(name, "x")
	}
	for name, m := range f.nodes {
		f.counted(name, "x", 2) // or a follower would refuse a command that the leader has applied
		m.machine.mu.Lock()
		clear(m.machine.sequences)
		m.machine.mu.Unlock()
	}
	for _, name := range f.names {
		f.add(name, "x")
	}
	f.counted("a", "x", 4)
}

// An error of the state machine ends the node; what was on its way may have been done by others.
func TestMachineFailure(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	f.startAll()
	f.add("a", "x")
	broken := errors.New("the disk is full")
	m := f.nodes["a"].machine
	m.mu.Lock()
	m.err = broken
	m.mu.Unlock()
	_, err := proposeFor(f.nodes["a"], 5*time.Second, "x")
	require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err), "%v", err)
	require.ErrorIs(t, failure(t, f.nodes["a"]), broken)
	_, err = proposeFor(f.nodes["a"], time.Second, "x")
	require.Equal(t, command.CodeFailed, command.CodeOf(err), "%v", err)
	require.Equal(t, command.CodeFailed, command.CodeOf(f.nodes["a"].Ready(t.Context())))
}

// A leader whose disk hangs loses leadership, and follows the new leader once its disk responds.
func TestStuckLeaderGivesWay(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	disks := map[string]*slowDisk{"a": {}, "b": {}, "c": {}}
	f.tweak = func(c *Config) {
		c.SilentAfter, c.StallLimit, c.RefuseAppend = 200*time.Millisecond, time.Hour, disks[c.NodeID].write
	}
	f.startAll()
	f.voters(3)
	f.add("a", "before")
	stuck := f.leader()
	goOn := sync.OnceFunc(disks[stuck].hang())
	defer goOn()
	_, err := proposeFor(f.nodes[stuck], 100*time.Millisecond, "lost or not")
	require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err), "%v", err)
	others := f.followers()
	eventually(t, func() bool { return f.nodes[others[0]].core.IsLeader() || f.nodes[others[1]].core.IsLeader() }, "no other node leads")
	f.add(others[0], "after")
	goOn()
	f.counted(stuck, "after", 1)
	require.False(t, f.nodes[stuck].core.IsLeader())
}

// A leader whose state machine hangs does not answer clients, so another node takes over.
func TestLeaderWhoseMachineHangsGivesWay(t *testing.T) {
	t.Parallel()
	simulate(t, func(t *testing.T) {
		f := newFleet(t, "a", "b", "c")
		f.wide = &wideNetwork{roundTrip: time.Millisecond}
		f.tweak = func(c *Config) { c.ApplyLimit = time.Second }
		f.startAll()
		f.voters(3)
		hung := f.leader()
		goOn := sync.OnceFunc(f.nodes[hung].machine.hold())
		defer goOn()
		_, err := proposeFor(f.nodes[hung], 100*time.Millisecond, "x")
		require.Error(t, err)
		others := f.followers()
		eventually(t, func() bool { return f.nodes[others[0]].core.IsLeader() || f.nodes[others[1]].core.IsLeader() }, "no other node leads")
		f.add(others[0], "after")
		goOn()
		f.counted(hung, "after", 1)
	})
}

// A write of the log that hangs for long ends the node: it would never answer again.
func TestStuckLogFailsNode(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	disks := map[string]*slowDisk{"a": {}, "b": {}, "c": {}}
	f.tweak = func(c *Config) { c.StallLimit, c.RefuseAppend = 2*time.Second, disks[c.NodeID].write }
	f.startAll()
	f.voters(3)
	leader, hung := f.leader(), f.followers()[0]
	defer disks[hung].hang()()
	f.add(leader, "x")
	require.ErrorContains(t, failure(t, f.nodes[hung]), "stuck")
}

// No other node can replace a single server, so it says that its disk hangs, and waits.
func TestSingleServerOutlastsStuckLog(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a")
	var disk slowDisk
	f.tweak = func(c *Config) { c.StallLimit, c.RefuseAppend = 2*time.Second, disk.write }
	f.startAll()
	f.add("a", "x")
	n, release := f.nodes["a"], sync.OnceFunc(disk.hang())
	defer release()
	_, err := proposeFor(n, 100*time.Millisecond, "y")
	require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err), "%v", err)
	eventually(t, func() bool { return n.core.Store.Stuck() > 3*time.Second }, "the write does not hang")
	require.Contains(t, n.Status(t.Context()).Writes.Reason, "stuck")
	release()
	f.add("a", "z")
	require.NoError(t, n.core.WhyFailed())
}

// Proposals that wait while the node stops are answered, and later ones are refused.
func TestShutdownAnswersWaiting(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	f.stop("b")
	at := f.nodes["a"]
	eventually(t, func() bool { return at.core.Leadership.Get().LeaderAddr == "" }, "a still sees a leader")
	done := make(chan error, 1)
	go func() {
		_, err := at.Propose(context.Background(), command.TypeAddScope, "root", []byte("x"))
		done <- err
	}()
	eventually(t, func() bool { return at.Queue.Admission.Pending().Commands == 1 }, "it is not queued")
	f.close(at)
	require.Equal(t, command.CodeNotReady, command.CodeOf(receive(t, done, "the proposal has no answer")))
	_, err := proposeFor(at, time.Second, "x")
	require.Equal(t, command.CodeNotReady, command.CodeOf(err))
}

// BenchmarkPropose has 64 proposers at a time, at the leader and at a follower.
func BenchmarkPropose(b *testing.B) {
	for _, c := range []struct {
		at    string
		names []string
	}{{"leader", []string{"a"}}, {"leader", []string{"a", "b", "c"}}, {"follower", []string{"a", "b", "c"}}} {
		b.Run(fmt.Sprintf("nodes=%d/%s", len(c.names), c.at), func(b *testing.B) {
			f := newFleet(b, c.names...)
			f.tweak = func(c *Config) { c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, time.Second/2 }
			f.startAll()
			f.voters(len(c.names))
			at := f.nodes[f.leader()]
			if c.at == "follower" {
				at = f.nodes[f.followers()[0]]
			}
			payload := make([]byte, 200)
			b.SetParallelism(32)
			b.ResetTimer()
			b.RunParallel(func(pb *testing.PB) {
				for pb.Next() {
					if _, err := at.Propose(context.Background(), command.TypeAddScope, "root", payload); err != nil {
						b.Error(err)
					}
				}
			})
		})
	}
}
