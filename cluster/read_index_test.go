package cluster

import (
	"context"
	"encoding/binary"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport/transporttest"
)

func readIndexFor(m *member, d time.Duration) (uint64, error) {
	ctx, cancel := context.WithTimeout(context.Background(), d)
	defer cancel()
	return m.ReadIndex(ctx)
}

// A write on one node is visible on every other at the read index. A single node confirms its read
// index alone.
func TestReadIndex(t *testing.T) {
	t.Parallel()
	for _, names := range [][]string{{"a"}, {"a", "b", "c"}} {
		f := newFleet(t, names...)
		f.startAll()
		f.voters(len(names))
		for i := range 5 * len(names) {
			wrote := f.add(names[i%len(names)], "x")
			for _, name := range names {
				index, err := f.nodes[name].ReadIndex(deadline(t))
				require.NoError(t, err)
				require.GreaterOrEqual(t, index, wrote.Index)
				require.NoError(t, f.nodes[name].machine.WaitApplied(deadline(t), index))
				require.Equal(t, i+1, f.nodes[name].machine.counter("x"))
			}
		}
	}
}

// Changes of the membership are entries too: the index that follows one is reached by every state
// machine.
func TestReadIndexAfterChangesOfTheMembership(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	leader, follower := f.leader(), f.followers()[0]
	c := f.nodes[leader].core.Raft()
	other := raft.ServerID(f.nodes[f.followers()[1]].core.ServerID())
	require.NoError(t, c.DemoteVoter(other, 0, patience).Error())
	for _, name := range []string{leader, follower} {
		index, err := f.nodes[name].ReadIndex(deadline(t))
		require.NoError(t, err)
		require.NoError(t, f.nodes[name].machine.WaitApplied(deadline(t), index))
	}
}

// A leader that reaches only a learner confirms no read, though the learner is in its term. The
// other voters continue.
func TestALearnerDoesNotConfirm(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) { c.Heartbeat, c.Election, c.Lease = time.Second, time.Second, time.Second }
	f.startAll()
	f.voters(3)
	old := f.leader()
	before := f.add(old, "x")
	demoted := f.nodes[f.followers()[0]]
	c := f.nodes[old].core.Raft()
	// The state machine is held, so that the leader does not make a voter of it again.
	gate := make(chan struct{})
	demoted.machine.mu.Lock()
	demoted.machine.gate = gate
	demoted.machine.mu.Unlock()
	t.Cleanup(func() { close(gate) })
	missing := f.add(old, "x").Index
	eventually(t, func() bool {
		p := f.nodes[old].watch.Polls.Get(demoted.core.ServerID())
		return p.State.Target >= missing && !p.State.CaughtUp
	}, "it does not fall behind")
	require.NoError(t, c.DemoteVoter(raft.ServerID(demoted.core.ServerID()), 0, patience).Error())
	_, err := f.nodes[old].ReadIndex(deadline(t))
	require.NoError(t, err)

	voter := f.names[0]
	for _, name := range f.names {
		if name != old && f.nodes[name] != demoted {
			voter = name
		}
	}
	f.net.Cut(old, voter)
	code, answer := demoted.HandleConfirm(t.Context(), nil)
	require.Equal(t, command.CodeOK, code)
	term, _ := binary.Uvarint(answer)
	require.Equal(t, c.CurrentTerm(), term, "it would confirm the leader")
	_, err = readIndexFor(f.nodes[old], 300*time.Millisecond)
	require.Error(t, err)
	_, err = f.nodes[old].HeardWithin(deadline(t), time.Nanosecond)
	require.Error(t, err)
	f.net.Heal(old, voter)
	index, err := f.nodes[voter].ReadIndex(deadline(t))
	require.NoError(t, err)
	require.GreaterOrEqual(t, index, before.Index)
}

// A leader that is cut off answers no linearizable read, neither before nor after it notices. The
// other nodes serve new writes at once, and the old leader does once it is reconnected.
func TestCutLeaderAnswersNoReadIndex(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	old, follower := f.leader(), f.followers()[0]
	f.add(old, "x")
	_, err := f.nodes[follower].ReadIndex(deadline(t))
	require.NoError(t, err)
	f.net.Isolate(old)
	_, err = readIndexFor(f.nodes[old], 20*time.Millisecond)
	require.Error(t, err)
	wrote := f.add(follower, "x") // under another leader
	index, err := f.nodes[follower].ReadIndex(deadline(t))
	require.NoError(t, err)
	require.GreaterOrEqual(t, index, wrote.Index)
	_, err = readIndexFor(f.nodes[old], 300*time.Millisecond)
	require.Error(t, err)
	_, err = f.nodes[old].HeardWithin(t.Context(), 100*time.Millisecond)
	require.Equal(t, command.CodeNotReady, command.CodeOf(err), "%v", err)
	_, err = f.nodes[old].HeardWithin(t.Context(), time.Hour)
	require.NoError(t, err)
	f.net.Rejoin(old)
	eventually(t, func() bool { // once it has noticed that it reaches a majority again
		index, err = f.nodes[old].ReadIndex(deadline(t))
		return err == nil
	}, "no answer from the node that is back")
	require.GreaterOrEqual(t, index, wrote.Index)
}

// A voter that swallows calls does not hold up the answer.
func TestASilentVoterDoesNotHoldTheAnswer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) { c.Heartbeat, c.Election, c.Lease = 2*time.Second, 2*time.Second, 2*time.Second } // one follower carries the lease
	f.startAll()
	f.voters(3)
	leader, silent := f.leader(), f.followers()[0]
	f.net.Set(leader, silent, transporttest.Fault{Drop: true})
	for range 200 {
		_, err := f.nodes[leader].ReadIndex(deadline(t))
		require.NoError(t, err)
	}
	f.net.Heal(leader, silent)
}

func TestLeaderContact(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	alone := f.start("a")
	_, known := alone.LeaderContact()
	require.False(t, known, "it has met no other node")
	_, err := alone.HeardWithin(t.Context(), time.Hour)
	require.Equal(t, command.CodeNotReady, command.CodeOf(err))
	_, err = readIndexFor(alone, time.Second)
	require.Equal(t, command.CodeNotReady, command.CodeOf(err))
	f.start("b")
	f.start("c")
	for _, name := range f.names {
		f.ready(name)
	}
	f.voters(3)
	for _, name := range f.names {
		eventually(t, func() bool {
			age, known := f.nodes[name].LeaderContact()
			return known && age < 10*time.Second
		}, "%s has heard from no other node", name)
		_, err = f.nodes[name].HeardWithin(deadline(t), time.Minute)
		require.NoError(t, err)
	}
	index, err := f.nodes[f.leader()].HeardWithin(deadline(t), 0)
	require.NoError(t, err)
	require.NotZero(t, index)
}

// Under network faults, a linearizable read must return at least what was read or acknowledged
// anywhere before it began.
func TestReadIndexUnderFaults(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	var high atomic.Int64
	reads := newTallies(f.names)
	raise := func(seen int) {
		for now := high.Load(); int64(seen) > now && !high.CompareAndSwap(now, int64(seen)); now = high.Load() {
		}
	}
	stop := make(chan struct{})
	running := func() bool {
		select {
		case <-stop:
			return false
		default:
			return true
		}
	}
	var workers sync.WaitGroup
	for _, name := range f.names {
		m := f.nodes[name]
		workers.Go(func() {
			for running() {
				if _, err := proposeFor(m, 200*time.Millisecond, "x"); err != nil {
					f.pause(name, stop)
				}
			}
		})
		for range 4 {
			workers.Go(func() {
				for running() {
					floor := high.Load()
					index, err := readIndexFor(m, 200*time.Millisecond)
					if err != nil {
						reads[name].failed.Add(1)
						f.pause(name, stop)
						continue
					}
					ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
					err = m.machine.WaitApplied(ctx, index)
					cancel()
					if err != nil {
						reads[name].failed.Add(1)
						continue
					}
					seen := m.machine.counter("x")
					if int64(seen) < floor {
						t.Errorf("%s read %d after %d was seen", m.core.Config.NodeID, seen, floor)
						return
					}
					raise(seen)
					reads[name].done.Add(1)
				}
			})
		}
	}
	for range 6 {
		name := f.leader()
		if rand.IntN(2) == 0 {
			name = f.names[rand.IntN(3)]
		}
		f.net.Isolate(name)
		reads.awaitFailure(t, name)
		reads.awaitDone(t, 100)
		f.net.Rejoin(name)
		reads.awaitDoneAt(t, name)
	}
	close(stop)
	workers.Wait()
	t.Logf("%s, counter at %d", reads, high.Load())
}

// A leader that can call nobody gives a read index only to a voter that reports the leader's own term.
func TestTheAskingVoterConfirms(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	var hang, hanging atomic.Bool
	release := make(chan struct{})
	defer close(release)
	f.tweak = func(c *Config) {
		c.Heartbeat, c.Election, c.Lease, c.StallLimit = time.Second, time.Second, time.Second, time.Hour
		c.WriteLogFirst = true
		c.RefuseAppend = func() error { // a leader cannot step down while its log hangs
			if hang.CompareAndSwap(true, false) {
				hanging.Store(true)
				<-release
			}
			return nil
		}
	}
	f.startAll()
	f.voters(3)
	wrote := f.add("a", "x")
	for _, m := range f.nodes {
		require.NoError(t, m.machine.WaitApplied(deadline(t), wrote.Index))
		require.False(t, m.IsSingleServer())
	}
	name := f.leader()
	leader, voter := f.nodes[name], f.nodes[f.followers()[0]].core.ServerID()
	term := leader.core.Raft().CurrentTerm()
	hang.Store(true)
	eventually(t, func() bool {
		_, _ = proposeFor(leader, 50*time.Millisecond, "x")
		return hanging.Load()
	}, "the log does not hang")
	f.net.Isolate(name)
	request := func(term uint64, id string) []byte { return append(binary.AppendUvarint(nil, term), id...) }
	code, body := leader.HandleReadIndex(deadline(t), request(term, voter))
	require.Equal(t, command.CodeOK, code)
	index, _ := binary.Uvarint(body)
	require.GreaterOrEqual(t, index, wrote.Index)
	for what, q := range map[string][]byte{
		"no voter": nil, "a later term": request(term+1, voter), "an earlier term": request(term-1, voter),
		"no member": request(term, voter+"0"), "the leader": request(term, leader.core.ServerID()),
	} {
		ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
		code, _ = leader.HandleReadIndex(ctx, q)
		cancel()
		require.NotEqual(t, command.CodeOK, code, what)
	}
}
