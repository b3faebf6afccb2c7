package cluster

import (
	"net"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// refusingLogs makes the logs of those nodes refuse entries whose names are in the map. No leader changes by itself.
func (f *fleet) refusingLogs() *sync.Map {
	refusing, tweak := &sync.Map{}, f.tweak
	f.tweak = func(c *Config) {
		if tweak != nil {
			tweak(c)
		}
		patientElections(c)
		c.BootstrapExpect, c.SilentAfter = len(f.names), patience
		c.RefuseAppend = func() error {
			if _, refuses := refusing.Load(c.NodeID); refuses {
				return errFull
			}
			return nil
		}
	}
	return refusing
}

// missJoin lets d join while one voter is cut off, and ends the leader when only d has its whole log. It returns that voter.
func (f *fleet) missJoin() (unaware string) {
	refusing := f.refusingLogs()
	f.startAll()
	f.voters(3)
	leader, unaware, behind := f.leader(), f.followers()[0], f.followers()[1]
	f.net.Isolate(unaware)
	f.wipe("d")
	f.start("d")
	f.ready("d")
	r := f.nodes[leader].core.Raft()
	require.NoError(f.t, r.AddVoter(raft.ServerID(f.nodes["d"].core.ServerID()), raft.ServerAddress(f.addrs["d"]), 0, patience).Error())
	refusing.Store(behind, true)
	last := r.LastIndex()
	r.Barrier(patience) // only the leader and d get it
	eventually(f.t, func() bool { return f.nodes["d"].core.Raft().LastIndex() > last }, "d does not get the entry")
	f.stop(leader)
	refusing.Clear()
	f.net.Rejoin(unaware)
	return unaware
}

// Three of four voters elect a leader, although one of them has missed that the only one with the whole log has joined.
func TestElectionOfAVoterThatOneDoesNotKnow(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.place("d")
	f.add(f.missJoin(), "x")
}

// The same with TLS, where that voter does not know the newcomer's host either.
func TestElectionOfAHostThatOneDoesNotKnow(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c := newCertified(t, "a", "b", "c")
	tokens := &keyed{fleet: c.fleet, tokens: map[string]string{}, given: map[string]string{}, asked: map[string]int{}}
	c.tweak = func(cfg *Config) {
		cfg.TLS = c.tls(cfg.NodeID)
		tokens.takeTokens(cfg)
	}
	c.place("d")
	_, port, err := net.SplitHostPort(c.addrs["d"])
	require.NoError(t, err)
	c.addrs["d"] = net.JoinHostPort("localhost", port)
	c.net.Name(c.addrs["d"], "d")
	c.issue("d", "localhost")
	tokens.give("d", "one")
	unaware := c.missJoin()
	q, err := c.nodes[unaware].join.RecallQuestion()
	require.NoError(t, err)
	c.nodes[unaware].join.AskRecall(q) // as it does by itself after ten heartbeat timeouts
	c.add(unaware, "x")
}

// A leader dies when no other voter but the one concerned could take a demotion or a removal. If that one had the entry,
// it would not stand for election, and would refuse its vote to the shorter logs of the others.
func TestElectionAfterAChangeThatIsNotCommitted(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, change := range map[string]func(*raft.Raft, raft.ServerID, uint64, time.Duration) raft.IndexFuture{
		"demotion": (*raft.Raft).DemoteVoter, "removal": (*raft.Raft).RemoveServer,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, "a", "b", "c", "d")
			refusing := f.refusingLogs()
			f.startAll()
			f.voters(4)
			leader, followers := f.leader(), f.followers()
			refusing.Store(followers[1], true)
			refusing.Store(followers[2], true)
			change(f.nodes[leader].core.Raft().Raft, f.nodes[followers[0]].core.Raft().ID, 0, patience)
			eventually(t, func() bool { return f.nodes[leader].core.KnownVoters() == 3 }, "the change does not begin")
			time.Sleep(500 * time.Millisecond) // in which the entry would arrive
			require.Equal(t, 4, f.nodes[followers[0]].core.KnownVoters())
			f.stop(leader)
			refusing.Clear()
			f.add(followers[1], "x")
		})
	}
}

// Raft would go on with a membership that no log has, and count other majorities than the rest.
func TestLeaderStopsIfItCannotStoreAChange(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	refusing := f.refusingLogs()
	f.startAll()
	f.voters(3)
	leader, other := f.leader(), f.followers()[0]
	f.add(leader, "x")
	refusing.Store(leader, true)
	require.Error(t, f.nodes[leader].core.Raft().RemoveServer(f.nodes[other].core.Raft().ID, 0, patience).Error())
	require.ErrorIs(t, failure(t, f.nodes[leader]), raftlog.ErrMustRestart)
}

// The leadership is not offered to a voter whose log stands still: Raft would refuse writes meanwhile, and perhaps for good.
func TestNoHandOverToAVoterThatIsBehind(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	refusing := f.refusingLogs()
	f.startAll()
	f.voters(3)
	leader, behind := f.leader(), f.followers()[0]
	refusing.Store(behind, true)
	f.add(leader, "x")
	require.ErrorContains(t, f.nodes[leader].core.TransferTo(deadline(t), f.nodes[behind].core.ServerID()), "does not catch up")
	refusing.Clear()
	eventually(t, func() bool {
		leader = f.leader() // the third voter may have won an election meanwhile
		return leader == behind || f.nodes[leader].core.TransferTo(deadline(t), f.nodes[behind].core.ServerID()) == nil
	}, "it does not lead when it has caught up")
}
