package cluster

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// change asks a node for a change of a member, as the membership is now.
func (f *fleet) change(at string, action voters.Action, member string) error {
	return changeAt(f.t, f.nodes[at], members.Change{Action: action, Member: member})
}

// busyRefusal matches the refusals that a member causes by missing a call, as it does on a busy machine.
var busyRefusal = regexp.MustCompile("repeat the command|be reached|reachable")

// mustChange makes a change of a member. As an operator would, it repeats a change that fails because a member was slow.
func (f *fleet) mustChange(at string, action voters.Action, member string) {
	f.t.Helper()
	unknown := false
	for ctx := deadline(f.t); ; f.pause(at, ctx.Done()) {
		err := f.change(at, action, member)
		code := command.CodeOf(err)
		if err == nil || unknown && action == voters.Remove && code == command.CodeKeyNotFound {
			return
		}
		// If an election delays the response, a node that removes itself learns of that from the others.
		if action == voters.Remove && at == member && errors.Is(f.nodes[at].core.WhyFailed(), halt.ErrRemoved) {
			return
		}

		unknown = unknown || code == command.CodeUnknownOutcome
		slow := code == command.CodeUnknownOutcome || code == command.CodeNoLeader || busyRefusal.MatchString(err.Error())
		require.True(f.t, slow && ctx.Err() == nil, "%s %s: %v", action, member, err)
	}
}

// role waits until the leader gives a member a role.
func (f *fleet) role(name, role string) {
	f.t.Helper()
	eventually(f.t, func() bool {
		for _, m := range f.nodes[f.leader()].Status(context.Background()).Members {
			if m.Name == name {
				return m.Role == role
			}
		}
		return role == ""
	}, "%s is not %q", name, role)
}

// Any node passes a change on to the leader. A removed node that runs finds out and ends, and one that
// comes back is refused.
func TestRemoveMember(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d")
	f.startAll()
	f.voters(4)
	gone, asked := f.followers()[0], f.followers()[1]
	f.mustChange(asked, voters.Remove, gone)
	f.role(gone, "")
	require.ErrorIs(t, failure(t, f.nodes[gone]), halt.ErrRemoved)
	f.stop(gone)
	f.start(gone)
	err := failure(t, f.nodes[gone])
	require.ErrorIs(t, err, halt.ErrRemoved)
	require.ErrorContains(t, err, "was removed from the cluster")
	f.close(f.nodes[gone])

	f.wipe(gone)
	f.start(gone)
	f.ready(gone)
	f.voters(4)
}

// The leader can be removed too: another one leads first.
func TestRemoveLeader(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d")
	f.startAll()
	f.voters(4)
	leader := f.leader()
	f.mustChange(leader, voters.Remove, leader)
	require.ErrorIs(t, failure(t, f.nodes[leader]), halt.ErrRemoved)
	f.voters(3)
	f.add(f.leader(), "x")
}

// A leader that is deposed before a removal is committed does not tell a second request that the member is gone.
func TestRemovalThatIsNotCommitted(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d")
	disks := map[string]*slowDisk{"a": {}, "b": {}, "c": {}, "d": {}}
	f.tweak = func(c *Config) {
		patientElections(c)
		c.SilentAfter, c.StallLimit, c.RefuseAppend = patience, patience, disks[c.NodeID].write
	}
	f.startAll()
	f.voters(4)
	name, followers := f.leader(), f.followers()
	for _, follower := range followers {
		defer disks[follower].hang()()
	}
	leader, codes := f.nodes[name], make(chan command.Code, 2)
	remove := func() {
		code, _ := leader.HandleChange(deadline(t), []byte(`{"action": "remove", "force": true, "member": "`+followers[0]+`"}`))
		codes <- code
	}
	go remove()
	eventually(t, func() bool { return len(leader.core.Servers()) == 3 }, "the removal does not begin")
	go remove()
	f.net.Isolate(name)
	for range 2 {
		require.Contains(t, []command.Code{command.CodeUnknownOutcome, command.CodeNotLeader}, receive(t, codes, "a removal has no answer"))
	}
}

func TestChangesThatAreRefused(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	gone, left := f.followers()[0], f.followers()[1]
	require.Equal(t, command.CodeKeyNotFound, command.CodeOf(f.change(left, voters.Remove, "z")))
	err := f.change(left, voters.Remove, gone)
	require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(err))
	require.ErrorContains(t, err, "the next loss would stop all writes")

	f.stop(gone)
	err = f.change(left, voters.Remove, left)
	require.ErrorContains(t, err, "3 voters, 2 reachable: removing "+left+" leaves 2 voters of which 1 is reachable, 2 are needed")
	require.ErrorContains(t, f.change(left, members.Lead, gone), "cannot lead")
	require.ErrorContains(t, f.change(left, voters.Demote, gone), "remove it instead")

	// Of two operators who saw the same members, the second one has to look again.
	seen := f.nodes[left].Status(t.Context()).Membership
	require.NotEmpty(t, seen)
	leading := f.nodes[f.leader()].Members
	code, _ := leading.HandleChange(t.Context(), []byte("no change"))
	require.Equal(t, command.CodeInvalidValue, code)
	ended, cancel := context.WithCancel(t.Context())
	cancel() // it waited too long for another change
	code, text := leading.HandleChange(ended, []byte(`{"action": "remove", "member": "`+gone+`"}`))
	require.Equal(t, command.CodeDeadline, code, string(text))
	code, _ = leading.HandleLearner(t.Context(), []byte("no message"))
	require.Equal(t, command.CodeInvalidValue, code)
	code, _ = leading.HandleLearner(t.Context(), []byte("{}"))
	require.Equal(t, command.CodeAccessDenied, code, "only the leader says so")
	require.NoError(t, f.change(left, voters.Promote, left), "it has its vote already")
	first := members.Change{Action: voters.Remove, Member: gone, Membership: seen}
	require.NoError(t, changeAt(t, f.nodes[left], first))
	require.NoError(t, changeAt(t, f.nodes[left], first), "the answer may have been lost")
	second := members.Change{Action: voters.Remove, Member: left, Membership: seen, Force: true}
	require.Equal(t, command.CodeVersionMismatch, command.CodeOf(changeAt(t, f.nodes[left], second)))
	f.voters(2)
}

// A demoted member stays a learner, also after a restart and under another leader, until it is
// promoted.
func TestDemoteAndPromote(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d")
	f.startAll()
	f.voters(4)
	name := f.followers()[0]
	f.mustChange(name, voters.Demote, name)
	f.role(name, RoleLearner)
	f.stop(name)
	f.start(name)
	f.ready(name)
	f.mustChange(name, members.Lead, "")
	stays := func() bool {
		s := f.nodes[f.leader()].Status(context.Background())
		for _, m := range s.Members {
			if m.Name == name {
				return m.Role == RoleLearner && m.Waits == watch.StaysByWord
			}
		}
		return false
	}
	eventually(t, stays, "the new leader does not know")
	never(t, func() bool { return f.nodes[f.leader()].core.Voters() != 3 }, 500*time.Millisecond, 50*time.Millisecond)
	eventually(t, stays, "the leader has forgotten") // a leader that was just elected has yet to poll the member
	f.mustChange(name, voters.Promote, name)
	f.voters(4)
	never(t, func() bool { return f.seesFewer(4) }, 300*time.Millisecond, 50*time.Millisecond)
}

// A node with --learner forms no cluster and gets no vote, and a voter that is started with it loses
// its own.
func TestLearnerNeverVotes(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "r")
	replica := map[string]bool{"a": true, "r": true}
	f.tweak = func(c *Config) { c.Learner, c.BootstrapExpect = replica[c.NodeID], 3 }
	f.start("a")
	eventually(t, func() bool {
		return strings.HasPrefix(f.nodes["a"].core.Phase(), "waiting for a cluster to join: a node with --learner forms none")
	}, "a does not wait")
	f.stop("a")
	replica["a"] = false
	f.startAll()
	f.role("r", RoleLearner)
	f.role("a", RoleVoter)
	f.add("r", "x")
	require.ErrorContains(t, f.change("r", voters.Promote, "r"), "started with --learner; restart it without the flag")
	require.Equal(t, 3, f.nodes[f.leader()].core.Voters())

	replica["c"] = true
	f.stop("c")
	f.start("c")
	f.ready("c")
	f.role("c", RoleLearner)
	f.add("c", "x")
}

// A member that has been away for too long is removed if enough others are left.
func TestDeadMemberIsRemoved(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d")
	var after atomic.Int64 // 0 at first: on a busy machine, a member needs longer than the limit to start
	f.tweak = func(c *Config) {
		c.Rules = func() voters.Rules { return voters.Rules{RemoveDeadAfter: time.Duration(after.Load()), MinQuorum: 3} }
	}
	f.startAll()
	f.voters(4)
	f.stop(f.followers()[0])
	after.Store(int64(300 * time.Millisecond))
	f.voters(3)
	f.stop(f.followers()[0])
	never(t, func() bool { return f.seesFewer(3) }, time.Second, 50*time.Millisecond)
}

func TestTransferLeader(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	to := f.followers()[0]
	f.mustChange(f.followers()[1], members.Lead, to)
	eventually(t, func() bool { return f.nodes[to].core.IsLeader() }, "%s does not lead", to)
	require.NoError(t, f.change(to, members.Lead, to), "it does already")
	require.True(t, f.nodes[to].core.IsLeader())
}

// An operator who names no successor, or removes the leader, only needs some other voter to lead.
func TestTransferToAnyVoterAcceptsAnotherWinner(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	f := newFleet(t, "a", "b", "c", "d", "e")
	f.tweak = func(c *Config) {
		patientElections(c)
		if c.NodeID == "a" {
			c.Election = patience // so it waits for the winner as long as the test does
		}
	}
	f.startAll()
	f.voters(5)
	f.mustChange("a", members.Lead, "a")
	for _, name := range f.names { // afterwards every node has a sequence, so the log stands still
		f.add(name, "x")
	}
	others := f.followers()
	for i, name := range others { // the chosen successor gets no majority
		f.counted(name, "x", len(f.names))
		for _, other := range others[:i] {
			f.net.Cut(name, other)
		}
	}
	outcome := make(chan *command.Error, 1)
	go func() { outcome <- f.nodes["a"].MoveLeadership(deadline(t), voters.Server{}) }()
	var chosen int
	eventually(t, func() bool {
		chosen = slices.IndexFunc(others, func(name string) bool { return f.nodes[name].core.Raft().State() == raft.Candidate })
		return chosen >= 0 && !f.nodes["a"].core.IsLeader()
	}, "no successor starts an election")
	winner := others[(chosen+1)%len(others)]
	f.net.Isolate("a")
	for _, name := range f.names { // only the winner reaches a majority, and the chosen successor gets no further vote
		if name != winner && name != others[chosen] {
			f.net.Heal(winner, name)
		}
	}
	require.Nil(t, receive(t, outcome, "the transfer does not end"))
	require.Equal(t, winner, f.leader())
}

// A member that does not know its new leader yet is asked again.
func TestLearnerChangeIsRetried(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	notLeading, name := f.nodes[f.followers()[0]], f.followers()[1]
	s, found := voters.Find(notLeading.watch.Members(), name)
	require.True(t, found)
	err := notLeading.TellLearner(t.Context(), s, true)
	require.Equal(t, command.CodeNotReady, err.Code, err.Message)
}

// After an outage, the leader must not remove members just because they start later than others.
// The time without a leader does not count as absence.
func TestAbsenceCountsFromElection(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	n, gone := f.nodes[f.leader()], f.followers()[0]
	id := f.nodes[gone].core.ServerID()
	f.stop(gone)
	eventually(t, func() bool { return n.watch.Peer(id).Failures > 0 }, "%s is not missed", gone)
	n.watch.ChangePeer(id, func(p *watch.Peer) { p.Failing = p.Failing.Add(-100 * time.Hour) })
	var s voters.Server
	eventually(t, func() bool { // absence also takes a failed heartbeat
		s, _ = voters.Find(n.watch.Members(), gone)
		return s.Away > 0
	}, "%s is not away", gone)
	require.Less(t, s.Away, time.Hour)
}

// The node that formed the cluster may not have led when the last expected voter came. It takes
// writes all the same, once fewer are left.
func TestFormerLeadsFewer(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	former, others := f.followers()[0], []string{f.followers()[1], f.leader()}
	n := f.nodes[former]
	require.NoError(t, n.core.UpdateIdentity(func(m *nodefile.Identity) { m.Forming = 3 }))
	require.NoError(t, n.core.NoteFormed())
	require.Zero(t, n.core.Identity().Forming)
	for _, other := range others {
		require.NoError(t, changeAt(t, n, members.Change{Action: voters.Remove, Member: other, Force: true}))
	}
	f.add(former, "x")
}

func changeAt(t testing.TB, at *member, change members.Change) error {
	_, err := at.ChangeMember(deadline(t), change)
	return err
}
