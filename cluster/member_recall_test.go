package cluster

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
	"github.com/dapple-catalogue/dapple/transport/transporttest"
)

// rolledBack stops a node and restores a copy of its folder that was taken before during ran.
func (f *fleet) rolledBack(name string, during func()) {
	f.t.Helper()
	f.stop(name)
	older := f.backup(name)
	f.start(name)
	f.ready(name)
	during()
	f.stop(name)
	f.dirs[name] = older
}

// known waits until every other node has on its disk that a node has acknowledged an entry.
func (f *fleet) known(name string, index uint64) {
	f.t.Helper()
	require.Positive(f.t, index)
	id := f.nodes[name].core.ServerID()
	for _, other := range f.names {
		if other == name || f.nodes[other].stopped {
			continue
		}
		eventually(f.t, func() bool {
			m, err := nodefile.LoadMemory(pinned.Unchecked(f.dirs[other]), false)
			return err == nil && m.Peers()[id].Index >= index
		}, "%s does not remember %s", other, name)
	}
}

// A member whose folder was restored from a copy rejoins as a new incarnation, under any leader,
// and loses no data.
func TestRolledBackMemberRejoins(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.tweak = func(c *Config) { c.RecallTime = patience } // a node that gets no response in time starts without the check
	f.startAll()
	f.voters(3)
	for _, name := range []string{f.followers()[0], f.leader()} {
		before := f.nodes[name].core.ServerID()
		f.rolledBack(name, func() {
			for range 10 {
				f.add(name, "x"+name)
			}
			f.known(name, f.add(name, "last").Index)
		})
		f.start(name)
		f.ready(name)
		f.voters(3)
		f.counted(name, "x"+name, 10)
		require.NotEqual(t, before, f.nodes[name].core.ServerID())
		require.False(t, f.nodes[name].core.Identity().Rejoining)
		f.add(name, "x"+name)
		for _, other := range f.names {
			f.counted(other, "x"+name, 11)
			eventually(t, func() bool { return f.nodes[other].core.Alarms.Count(alarm.RolledBack) == 0 }, "the alarm stays at %s", other)
		}
	}
}

// A member that is put back to before what only it and one other have does not elect the third.
func TestRolledBackMemberDoesNotVote(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	keeper := f.leader()
	victim, third := f.followers()[0], f.followers()[1]
	f.stop(third)
	f.rolledBack(victim, func() {
		f.add(keeper, "acknowledged")
		f.known(victim, f.nodes[keeper].Status(t.Context()).Commit)
	})
	id := f.nodes[victim].core.ServerID()

	f.start(victim) // which the keeper alone can tell what it had
	eventually(t, func() bool { return f.nodes[victim].core.Identity().Rejoining }, "it does not rejoin")
	require.NotEqual(t, id, f.nodes[victim].core.ServerID())
	require.Equal(t, 1, f.nodes[keeper].core.Alarms.Count(alarm.RolledBack))
	f.stop(keeper)
	f.start(third)
	leads := func() bool { return f.nodes[victim].core.IsLeader() || f.nodes[third].core.IsLeader() }
	never(t, leads, time.Second, 20*time.Millisecond)

	f.stop(victim) // it still rejoins after another restart
	f.start(victim)
	f.start(keeper)
	for _, name := range f.names {
		f.ready(name)
		f.counted(name, "acknowledged", 1)
	}
	f.voters(3)
}

// A folder from before the node was a member has forgotten all that it acknowledged since.
func TestFolderFromBeforeJoiningIsRenewed(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	name := f.followers()[0]
	f.add(name, "x")
	f.known(name, 1)
	m := f.nodes[name].core.Identity()
	f.stop(name)
	f.wipe(name)
	require.NoError(t, nodefile.SaveIdentity(pinned.Unchecked(f.dirs[name]), nodefile.Identity{Name: m.Name, Incarnation: m.Incarnation}))
	f.start(name)
	f.ready(name)
	f.voters(3)
	f.counted(name, "x", 1)
	require.NotEqual(t, m.Incarnation, f.nodes[name].core.Identity().Incarnation)
}

// If one of two voters was restored from a copy, the other one decides: the restored member catches
// up without waiting for a majority.
func TestRolledBackMemberOfTwo(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	name := f.followers()[0]
	id := f.nodes[name].core.ServerID()
	f.rolledBack(name, func() {
		f.known(name, f.add(name, "x").Index)
	})
	f.start(name)
	f.ready(name)
	f.counted(name, "x", 1)
	require.Equal(t, id, f.nodes[name].core.ServerID())
	f.add(name, "x")
}

// With a cluster key, a member that is put back needs consent as any new member.
func TestRolledBackMemberNeedsAToken(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	k := newKeyed(t, "a", "b", "c")
	k.startAll()
	k.voters(3)
	name := k.followers()[0]
	k.rolledBack(name, func() {
		k.known(name, k.add(name, "x").Index)
	})
	keyed := k.tweak
	k.tweak = func(c *Config) { keyed(c); c.RecallTime = patience } // a node that gets no response in time starts without the check
	k.start(name)
	k.waiting(name, "a new member needs a join token")
	k.give(name, "one")
	k.ready(name)
	k.voters(3)
	k.counted(name, "x", 1)
}

// A member that hears only after its start what it has forgotten is an alarm.
func TestLateReminder(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	n := f.nodes[f.followers()[0]]
	eventually(t, func() bool { return n.core.Voters() == 3 }, "the follower has missed a promotion")
	held, err := n.join.Held()
	require.NoError(t, err)
	n.join.Reconsider(held, "a@1")
	n.join.Reconsider(replication.Mark{Term: held.Term - 1, Index: held.Index + 100}, "a@1") // a tail of an earlier term, which may have been cut
	require.Zero(t, n.core.Alarms.Count(alarm.RolledBack))
	n.join.Reconsider(replication.Mark{Term: held.Term, Index: held.Index + 100}, "a@1")
	require.Equal(t, 1, n.core.Alarms.Count(alarm.RolledBack))
}

// from is the network as another node sees it than the one that it is named after.
type from struct {
	*transporttest.Network
	name string
}

func (h from) Dial(ctx context.Context, _, to string) error { return h.Network.Dial(ctx, h.name, to) }

func (h from) Wrap(_, to string, c net.Conn) net.Conn { return h.Network.Wrap(h.name, to, c) }

// copyOf starts a process with a copy of a node's folder at another address; it returns the node.
func (f *fleet) copyOf(name, folder string) *member {
	f.t.Helper()
	dir := filepath.Join(f.t.TempDir(), name)
	require.NoError(f.t, os.CopyFS(dir, os.DirFS(folder)))
	cfg := f.config(name)
	cfg.Hook = from{f.net, "copy"}
	cfg.DataDir, cfg.ClusterAddr, cfg.ClusterAdvertise = dir, f.addrs["copy"], f.addrs["copy"]
	n, err := startMember(f.t.Context(), cfg)
	require.NoError(f.t, err)
	m := &member{Member: n, machine: cfg.Machine.(*memMachine)}
	f.nodes["copy"] = m
	return m
}

func (f *fleet) addressKnown(name, address string) {
	f.t.Helper()
	eventually(f.t, func() bool {
		for _, s := range f.nodes[f.leader()].core.Servers() {
			if core.NameOf(string(s.ID)) == name && string(s.Address) == address {
				return true
			}
		}
		return false
	}, "%s is not known at %s", name, address)
}

// A process with a copy of the folder of a member that is running ends; the member keeps its place.
func TestCopyOfALiveMemberIsRefused(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	for _, name := range []string{f.followers()[0], f.leader()} {
		f.stop(name)
		older := f.backup(name)
		f.start(name)
		f.ready(name)
		id := f.nodes[name].core.ServerID()
		f.place("copy")
		second := f.copyOf(name, older)
		require.ErrorIs(t, failure(t, second), halt.ErrDuplicate)
		f.close(second)
		delete(f.nodes, "copy")
		f.addressKnown(name, f.addrs[name])
		f.add(name, "x")
		require.Equal(t, id, f.nodes[name].core.ServerID())
	}
}

// A copy of a member's folder may replace the member while that one is unreachable. When the member
// is back, it is refused, or takes its place back if the copy is gone.
func TestCopyReplacesUnreachableMember(t *testing.T) {
	changesAddresses(t)
	t.Parallel()
	for name, copyStays := range map[string]bool{"the copy stays": true, "the copy is gone": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFleet(t, "a", "b", "c")
			f.startAll()
			f.voters(3)
			name := f.followers()[0]
			f.stop(name)
			same := f.backup(name)
			f.place("copy")
			f.net.Isolate(name)
			n := f.start(name)
			eventually(t, func() bool { return n.core.Raft() != nil }, "it does not start alone")
			second := f.copyOf(name, same)
			f.addressKnown(name, f.addrs["copy"])
			f.add(f.leader(), "x")
			if !copyStays {
				f.close(second)
				delete(f.nodes, "copy")
			}
			f.net.Rejoin(name)
			if copyStays {
				require.ErrorIs(t, failure(t, n), halt.ErrDuplicate)
				f.addressKnown(name, f.addrs["copy"])
				return
			}
			// This node lacks the entries that its copy has acknowledged, so it may no longer act as the same server.
			f.voters(3)
		})
	}
}

// Entries that a running member has acknowledged since it asked do not count as lost.
func TestRecallOfRunningMemberIsNoLoss(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	name := f.followers()[0]
	q, err := f.nodes[name].join.RecallQuestion()
	require.NoError(t, err)
	f.known(name, f.add(name, "x").Index)
	for _, other := range f.names {
		if other != name {
			code, err := f.nodes[name].core.Ask(t.Context(), f.addrs[other], core.MethodRecall, q, &join.RecallAnswer{})
			require.NoError(t, err)
			require.Equal(t, command.CodeOK, code)
			require.Empty(t, f.nodes[other].core.Alarms.All())
		}
	}
}

// While a cluster grows, its only voter may be restored from a copy. It keeps leading, since no
// other node could readmit it, but in a higher term than before, so that the learner notices the
// lost entries.
func TestRolledBackOnlyVoter(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.tweak = func(cfg *Config) {
		if cfg.NodeID == "a" {
			cfg.BootstrapExpect, cfg.Join = 1, nil
			cfg.PollInterval = time.Hour // so that b remains a learner
		}
	}
	f.start("a")
	f.ready("a")
	f.add("a", "x")
	id := f.nodes["a"].core.ServerID()
	f.start("b")
	f.counted("b", "x", 1)
	f.rolledBack("a", func() {
		f.add("a", "x")
		f.counted("b", "x", 2)
		f.known("a", f.nodes["a"].Status(t.Context()).Commit)
	})
	f.start("a")
	f.ready("a")
	require.Equal(t, id, f.nodes["a"].core.ServerID())
	require.ErrorIs(t, failure(t, f.nodes["b"]), halt.ErrDiverged)
}

// A node that refuses to answer, because it has no cluster yet or does not know the call, does
// not confirm that nothing was lost.
func TestRefusalIsNoRecall(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	n, other := f.nodes[f.leader()], f.followers()[0]
	for _, name := range f.followers() {
		f.stop(name)
	}
	for _, method := range []byte{core.MethodRecall, core.MethodPoll} {
		outsider := outsider(t, transport.Config{Listen: f.addrs[other], Name: "x@1", Methods: map[byte]transport.Method{method: {Name: "x"}}}, transport.ClusterID{})
		q, err := n.join.RecallQuestion()
		require.NoError(t, err)
		require.Empty(t, n.join.AskRecall(q))
		require.NoError(t, outsider.Close())
	}
}

// A leader does not let a process with a copy of its folder replace it, through any request.
func TestLeaderKeepsItsPlace(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	n := f.nodes[f.leader()]
	q := join.Request{Name: n.core.Config.NodeID, ServerID: n.core.ServerID(), Run: "another", Address: "127.0.0.1:1", HasState: true, Proof: admission.Proof{Self: true}}
	a, err := n.TakeIn(t.Context(), q)
	require.NoError(t, err)
	require.True(t, a.Duplicate)
	f.addressKnown(n.core.Config.NodeID, f.addrs[n.core.Config.NodeID])
}

// The node that formed the cluster asks the others too, where its folder is put back to the time of
// that.
func TestFolderFromDuringFormingIsRenewed(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	var m nodefile.Identity
	f.rolledBack("a", func() {
		f.add("a", "x")
		f.known("a", f.nodes["a"].Status(t.Context()).Commit)
		m = f.nodes["a"].core.Identity()
	})
	m.Forming = 3
	require.NoError(t, nodefile.SaveIdentity(pinned.Unchecked(f.dirs["a"]), m))
	f.start("a")
	f.ready("a")
	f.voters(3)
	f.counted("a", "x", 1)
	require.NotEqual(t, m.Incarnation, f.nodes["a"].core.Identity().Incarnation)
}

// A leader forgets the progress of a removed server. Otherwise it would store that progress again and
// again.
func TestRemovedMembersAreForgotten(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	n, gone := f.nodes[f.leader()], f.followers()[0]
	id := f.nodes[gone].core.ServerID()
	eventually(t, func() bool { return n.join.Acknowledged()[id].Index > 0 }, "%s has acknowledged nothing", gone)
	f.stop(gone)
	eventually(t, func() bool { // on a busy machine, leadership may have moved
		n = f.nodes[f.leader()]
		return n.core.Change(n.core.Raft().RemoveServer(raft.ServerID(id), 0, time.Second)) == nil
	}, "%s is not removed", gone)
	require.NotContains(t, n.join.Acknowledged(), id)
	require.Contains(t, n.join.Acknowledged(), n.core.ServerID())
}

// Folders that were all put back, to copies of different times, make a cluster again where the
// oldest starts first, which remembers the least of the others, and the newest next, which has the
// most.
func TestClusterOfOlderCopies(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "oldest", "middle", "newest")
	f.startAll()
	f.voters(3)
	copies := map[string]string{}
	for _, name := range f.names {
		f.known(name, f.add(name, "x").Index)
		f.stop(name)
		copies[name] = f.backup(name)
		f.start(name)
		f.ready(name)
	}
	for _, name := range f.names {
		f.stop(name)
		f.dirs[name] = copies[name]
	}
	n := f.start("oldest")
	eventually(t, func() bool { return n.core.Raft() != nil }, "it does not start alone")
	f.start("newest")
	f.ready("newest")
	f.start("middle")
	for _, name := range f.names {
		f.ready(name)
		f.counted(name, "x", 3)
	}
	f.voters(3)
}
