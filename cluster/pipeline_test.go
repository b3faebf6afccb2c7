package cluster

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// fullDisk makes appends to a log fail with an error from the test, after a delay.
type fullDisk struct {
	next atomic.Pointer[chan func(error)]
}

var errFull = halt.ErrDiskFull

// hold makes the next append wait. The channel then has the function that ends it with an error.
func (d *fullDisk) hold() <-chan func(error) {
	held := make(chan func(error), 1)
	d.next.Store(&held)
	return held
}

// check is called with each append.
func (d *fullDisk) check() error {
	held := d.next.Swap(nil)
	if held == nil {
		return nil
	}
	verdict := make(chan error, 1)
	*held <- func(err error) { verdict <- err }
	select {
	case err := <-verdict:
		return err
	case <-time.After(patience): // the test has failed
		return nil
	}
}

// A follower whose log takes nothing for a while is sent everything once it does, by the same
// leader. Requests follow the one that is refused, so that Raft's sender waits for room while the
// refusal comes in.
func TestReplicationResumesAfterRefusals(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	disks := map[string]*fullDisk{"a": {}, "b": {}, "c": {}}
	f.tweak = func(c *Config) {
		patientElections(c)
		c.RefuseAppend = disks[c.NodeID].check
	}
	f.startAll()
	f.voters(3)
	leader, follower := f.leader(), f.followers()[0]
	term := f.nodes[leader].core.Leadership.Get().Term
	count := 0
	write := func() {
		f.add(leader, "x")
		count++
	}
	for range 8 {
		held := disks[follower].hold()
		write()
		refuse := receive(t, held, "the follower does not write")
		for range 5 {
			write()
		}
		refuse(errFull)
		f.counted(follower, "x", count)
	}
	require.Equal(t, term, f.nodes[leader].core.Leadership.Get().Term, "the leader changed")
}

// patientElections keeps a busy machine from changing the leader, which would hide what a test
// looks for.
func patientElections(c *Config) {
	c.Heartbeat, c.Election, c.Lease = 3*time.Second, 3*time.Second, 3*time.Second
}

// stuckPipeline takes nothing: AppendEntries waits until the pipeline is closed, or for longer.
type stuckPipeline struct {
	raft.AppendPipeline
	free func() <-chan struct{} // closed when AppendEntries may return
}

func (p stuckPipeline) AppendEntries(*raft.AppendEntriesRequest, *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	<-p.free()
	return nil, raft.ErrPipelineShutdown
}

// closing is a stuckPipeline that Close frees.
type closing struct {
	stuckPipeline
	once   sync.Once
	closed chan struct{}
}

func (p *closing) Close() error {
	p.once.Do(func() { close(p.closed) })
	return p.stuckPipeline.Close()
}

// A replication that stands still is restarted, without a change of the leader.
func TestStalledReplicationIsRestarted(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	var stick atomic.Pointer[raft.ServerID]
	f.tweak = func(c *Config) {
		patientElections(c)
		c.ReplicationStall = 5 * time.Second // a busy machine must not make one restart look like none
		c.WrapPipeline = func(id raft.ServerID, inner raft.AppendPipeline) raft.AppendPipeline {
			if stuck := stick.Load(); stuck == nil || *stuck != id || !stick.CompareAndSwap(stuck, nil) {
				return inner
			}
			p := &closing{closed: make(chan struct{})}
			p.stuckPipeline = stuckPipeline{inner, func() <-chan struct{} { return p.closed }}
			return p
		}
	}
	f.startAll()
	f.voters(3)
	leader, follower := f.leader(), f.followers()[0]
	term := f.nodes[leader].core.Leadership.Get().Term
	id := raft.ServerID(f.nodes[follower].core.ServerID())
	stick.Store(&id)
	f.nodes[leader].core.Progress.Cut(id) // the next pipeline sticks
	eventually(t, func() bool { return stick.Load() == nil }, "no new pipeline")
	f.add(leader, "x")
	f.counted(follower, "x", 1)
	require.Equal(t, term, f.nodes[leader].core.Leadership.Get().Term, "the leader changed")
	var restarts dto.Metric
	require.NoError(t, f.nodes[leader].watch.Restarts.Write(&restarts))
	require.Positive(t, restarts.GetCounter().GetValue())
	eventually(t, func() bool { return f.nodes[leader].core.Alarms.Count(alarm.Replication) == 0 }, "the alarm stays")
}

// A node stops while one of its senders waits in a pipeline that takes nothing.
func TestStopBesideAStalledReplication(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	var stick atomic.Pointer[raft.ServerID]
	waiting := make(chan struct{})
	f.tweak = func(c *Config) {
		patientElections(c)
		c.ReplicationStall = time.Hour
		c.WrapPipeline = func(id raft.ServerID, inner raft.AppendPipeline) raft.AppendPipeline {
			if stuck := stick.Load(); stuck == nil || *stuck != id || !stick.CompareAndSwap(stuck, nil) {
				return inner
			}
			p := &closing{closed: make(chan struct{})}
			p.stuckPipeline = stuckPipeline{inner, func() <-chan struct{} { close(waiting); return p.closed }}
			return p
		}
	}
	f.startAll()
	f.voters(3)
	leader := f.leader()
	id := raft.ServerID(f.nodes[f.followers()[0]].core.ServerID())
	stick.Store(&id)
	f.nodes[leader].core.Progress.Cut(id) // the next pipeline sticks
	f.add(leader, "x")
	receive(t, waiting, "no sender waits in the pipeline")
	f.stop(leader)
}

// If a restart does not help, the leader raises an alarm, another voter takes over and the follower
// catches up.
func TestStalledReplicationMovesLeadership(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	release := make(chan struct{})
	t.Cleanup(func() { close(release) }) // before the nodes stop, which wait for it
	var stick atomic.Pointer[raft.ServerID]
	var made atomic.Bool
	var leader string
	f.tweak = func(c *Config) {
		patientElections(c)
		c.ReplicationStall = time.Second
		c.WrapPipeline = func(id raft.ServerID, inner raft.AppendPipeline) raft.AppendPipeline {
			if stuck := stick.Load(); stuck == nil || *stuck != id || c.NodeID != leader {
				return inner
			}
			made.Store(true)
			return stuckPipeline{inner, func() <-chan struct{} { return release }}
		}
	}
	f.startAll()
	f.voters(3)
	leader = f.leader()
	follower := f.followers()[0]
	old := f.nodes[leader]
	id := raft.ServerID(f.nodes[follower].core.ServerID())
	stick.Store(&id)
	old.core.Progress.Cut(id)
	eventually(t, made.Load, "no new pipeline")
	f.add(leader, "x")
	alarmed := false
	eventually(t, func() bool {
		alarmed = alarmed || len(old.Status(t.Context()).Alarms) > 0
		return f.nodes[follower].machine.counter("x") == 1 && !old.core.IsLeader()
	}, "the leadership stays")
	require.True(t, alarmed)
	eventually(t, func() bool { return old.core.Alarms.Count(alarm.Replication) == 0 }, "the alarm stays with the earlier leader")
	f.voters(3)
}
