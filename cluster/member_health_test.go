package cluster

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	dto "github.com/prometheus/client_model/go"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// disks are the file systems of a fleet, each of 100 MiB with a watermark of 10 MiB.
type disks struct {
	*fleet
	free map[string]*atomic.Uint64
}

func newDisks(t *testing.T, names ...string) *disks {
	t.Helper()
	d := &disks{fleet: newFleet(t, names...), free: map[string]*atomic.Uint64{}}
	for _, name := range names {
		d.free[name] = &atomic.Uint64{}
		d.set(50, name)
	}
	d.tweak = func(c *Config) {
		free := d.free[c.NodeID]
		c.MinFreeDisk = 10 << 20
		c.FreeDisk = func() (health.Space, error) { return health.Space{Free: free.Load(), Size: 100 << 20}, nil }
	}
	d.startAll()
	d.voters(len(names))
	return d
}

// set leaves some nodes so many MiB.
func (d *disks) set(free uint64, names ...string) {
	for _, name := range names {
		d.free[name].Store(free << 20)
	}
}

// write proposes a command that needs space at a node.
func (d *disks) write(name string) command.Result {
	d.t.Helper()
	r, err := d.nodes[name].Propose(deadline(d.t), command.TypeAddReplicas, "root", []byte("added"))
	require.NoError(d.t, err)
	return r
}

// refuses waits until every node refuses writes, and requires that deletes and reads still work.
func (d *disks) refuses(texts ...string) {
	d.t.Helper()
	refused := func(name string) command.Result {
		var r command.Result
		eventually(d.t, func() bool {
			r = d.write(name) // taken as long as a leader does not know of the disks, a new one included
			return r.Code == command.CodeDiskLow && !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(r.Message, text) })
		}, "writes are not refused for %q", texts)
		return r
	}
	for _, name := range d.names {
		require.Zero(d.t, refused(name).Index, "it was appended")
		before := d.nodes[name].machine.AppliedIndex()
		deleted, err := d.nodes[name].Propose(deadline(d.t), command.TypeDeleteReplicas, "root", []byte("deleted"))
		require.NoError(d.t, err)
		require.Equal(d.t, command.CodeOK, deleted.Code, deleted.Message)
		require.Greater(d.t, deleted.Index, before)
		_, err = d.nodes[name].ReadIndex(deadline(d.t))
		require.NoError(d.t, err)
		d.ready(name)
	}
	counted := 0.0
	for _, name := range d.names {
		var refusals dto.Metric
		require.NoError(d.t, d.nodes[name].Metrics.NoSpace.Write(&refusals))
		counted += refusals.GetCounter().GetValue()
	}
	require.Positive(d.t, counted)
}

// takes waits until the leader takes writes again.
func (d *disks) takes() {
	d.t.Helper()
	for _, name := range d.names {
		eventually(d.t, func() bool { return d.write(name).Code == command.CodeOK }, "writes are refused still")
	}
}

// alarmed waits until so many members have the alarm, as every node says.
func (d *disks) alarmed(count int) {
	d.t.Helper()
	for _, name := range d.names {
		eventually(d.t, func() bool {
			seen := 0
			for _, a := range d.nodes[name].Status(d.t.Context()).Alarms {
				if a.Reason == alarm.Disk {
					seen++
				}
			}
			return seen == count
		}, "not %d alarms at %s", count, name)
	}
}

// leads waits until another node than one leads, and returns its name.
func (d *disks) leads(not string) (leader string) {
	d.t.Helper()
	eventually(d.t, func() bool { leader = d.leader(); return leader != not }, "%s does not hand over", not)
	return leader
}

// Without a watermark, a node holds no reserve, not even that of an earlier start.
func TestReserveOfAnEarlierStart(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	file := filepath.Join(f.dirs["a"], "reserve")
	require.NoError(t, os.WriteFile(file, make([]byte, 4096), 0o600))
	f.tweak = func(c *Config) {
		c.Reserve = health.NewReserve(pinned.Unchecked(c.DataDir), slog.New(slog.DiscardHandler))
	}
	f.startAll()
	require.NoFileExists(t, file)
}

// A leader whose disk is nearly full hands over to a voter with enough space, without refusing a
// write.
func TestFullLeaderHandsOver(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	first := d.leader()
	d.set(9, first)
	for d.nodes[first].core.IsLeader() {
		require.Equal(t, command.CodeOK, d.write(first).Code)
	}
	second := d.leads(first)
	d.alarmed(1)
	d.set(50, first)
	d.alarmed(0)
	require.Equal(t, second, d.leader(), "the leadership comes back for nothing")
}

// If no voter has enough space, the leader keeps its role and refuses commands that need space,
// from any node.
func TestFullLeaderWithoutSuccessor(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	leader := d.leader()
	d.takes()
	d.set(9, d.followers()...)
	d.alarmed(2)
	d.set(9, leader)
	d.refuses("the disk of "+leader+" is nearly full (9 MiB free, 10 MiB wanted)", "delete replicas")
	d.alarmed(3)
	d.set(11, d.names...) // above the watermark, and not by enough
	eventually(t, func() bool { return d.nodes[leader].watch.Own.Report().Free == 11<<20 }, "the disk is not looked at")
	d.refuses(leader)
	require.Equal(t, leader, d.leader())
	s := d.nodes[leader].Status(t.Context())
	require.Equal(t, health.DiskLow, s.Writes.Cause)
	require.Contains(t, s.Writes.Reason, "the disk of "+leader+" is nearly full")
	d.set(13, d.names...)
	d.takes()
	d.alarmed(0)
	require.True(t, d.nodes[leader].Status(t.Context()).Writes.Accepted())
}

// A leader that stops does not get the leadership back, even if its successor should not lead.
func TestStoppingLeaderIsNotAskedAgain(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	first := d.leader()
	d.set(9, d.followers()...)
	d.alarmed(2)
	d.nodes[first].HandOver(deadline(t))
	second := d.leads(first)
	eventually(t, func() bool { return d.nodes[second].watch.Peer(d.nodes[first].core.ServerID()).Report.Leaving }, "%s does not say that it stops", first)
	d.refuses("the disk of " + second)
	require.Equal(t, second, d.leader())
}

// A member that has announced its stop is down for the status, although it has responded to the latest poll.
func TestStoppedMemberIsUnreachableBeforeTheNextPoll(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	leader, id := d.nodes[d.leader()], d.nodes[d.followers()[0]].core.ServerID()

	var stopped MemberStatus
	eventually(t, func() bool { // the member still runs, so each poll cancels the notice
		wasPolled := leader.watch.Polls.Get(id).OK
		leader.watch.Announced(id, true)
		all := leader.Status(t.Context()).Members
		stopped = all[slices.IndexFunc(all, func(m MemberStatus) bool { return m.ID == id })]
		return wasPolled && strings.HasSuffix(stopped.Fault, "cannot be reached")
	}, "the status does not show the stop of %s", id)
	require.False(t, stopped.Reachable)
}

// A full disk stays full if its voter misses a poll, and no voter with a full disk has to lead because the replication
// to another one stands still.
func TestFullFollowers(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	leader, full := d.nodes[d.leader()], d.followers()
	d.set(9, full...)
	d.alarmed(2)
	id := d.nodes[full[0]].core.ServerID()
	leader.watch.Note(id, false, 0, health.Report{}, time.Now())
	s, found := voters.Find(leader.watch.PatientMembers(), id)
	require.True(t, found)
	require.Equal(t, health.Full, s.Grade)

	stalls, later := watch.NewStalls(leader.watch, 1), time.Now().Add(time.Hour)
	eventually(t, func() bool { // a missed poll resets the stall
		stall := &watch.Stall{Match: 1 << 40, Moved: later.Add(-time.Minute), Restarts: 1}
		stalls.Peers[raft.ServerID(id)] = stall
		stalls.LookAt(t.Context(), later, raft.Server{ID: raft.ServerID(id)}, 1<<41)
		return stall.Restarts == 2
	}, "the leader does not look for a successor")
	require.Equal(t, raft.Leader, leader.core.Raft().State())
}

// A stop waits for a transfer of the leadership that is under way.
func TestStopDuringTransfer(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	leader := f.nodes[f.leader()]
	var stopping sync.WaitGroup
	for range 5 {
		stopping.Go(func() {
			leader.HandOver(deadline(t))
			assert.NotEqual(t, raft.Leader, leader.core.Raft().State())
		})
	}
	stopping.Wait()
}

// newFleetWithDisks is newFleet with disks that can be made to refuse appends to the log.
func newFleetWithDisks(t *testing.T, names ...string) (f *fleet, full map[string]*atomic.Bool) {
	t.Helper()
	f, full = newFleet(t, names...), map[string]*atomic.Bool{}
	for _, name := range names {
		full[name] = &atomic.Bool{}
	}
	f.tweak = func(c *Config) {
		is := full[c.NodeID]
		c.RefuseAppend = func() error {
			if is.Load() {
				return halt.ErrDiskFull
			}
			return nil
		}
	}
	f.startAll()
	f.voters(len(names))
	return f, full
}

// A leader that cannot write its log hands over to a voter that can.
func TestLeaderThatCannotWriteGivesWay(t *testing.T) {
	t.Parallel()
	f, full := newFleetWithDisks(t, "a", "b", "c")
	leader, other := f.leader(), f.followers()[0]
	full[leader].Store(true)
	f.add(other, "x")
	f.add(leader, "x")
	f.counted(other, "x", 2)
	require.NotEqual(t, leader, f.leader())
}

// A voter that cannot write its log does not count in any change of the membership, forced or not, and does not lead.
func TestVoterThatCannotWriteDoesNotCount(t *testing.T) {
	t.Parallel()
	f, full := newFleetWithDisks(t, "a", "b", "c")
	leader, stuck, good := f.leader(), f.followers()[0], f.followers()[1]
	full[stuck].Store(true)
	f.add(leader, "x") // which it cannot write
	eventually(t, func() bool { return f.nodes[stuck].watch.Own.Report().Log != "" }, "it writes")
	for _, action := range []voters.Action{voters.Demote, voters.Remove} {
		err := changeAt(t, f.nodes[good], members.Change{Action: action, Member: good, Force: true})
		require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(err))
		require.ErrorContains(t, err, good+" leaves 2 voters of which 1 can write, 2 are needed (the log of "+stuck+" takes no entries")
	}
	require.ErrorContains(t, f.change(good, members.Lead, stuck), stuck+" cannot lead: the log of "+stuck)
	s := f.nodes[good].Status(t.Context())
	require.Equal(t, 0, s.Voters().Tolerance())
	require.Equal(t, 3, s.Voters().Reachable)
	require.True(t, s.Writes.Accepted())
	require.NoError(t, f.change(good, members.Lead, ""))
	require.Equal(t, good, f.leader())

	full[stuck].Store(false)
	eventually(t, func() bool { return f.nodes[good].Status(t.Context()).Voters().Tolerance() == 1 }, "it does not count again")
}

// One follower whose disk is nearly full raises an alarm; two of three stop writes.
func TestDisksOfFollowersAreLow(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	followers := d.followers()
	d.set(5, followers[0])
	d.alarmed(1)
	d.takes()
	eventually(t, func() bool { return d.nodes[d.leader()].core.Alarms.Count(alarm.Disk) == 1 }, "the leader does not count it")
	d.set(5, followers...)
	d.refuses("the disk of "+followers[0], "the disk of "+followers[1])
	d.alarmed(2)
	d.set(50, followers[1])
	d.takes()
	d.alarmed(1)
	d.set(50, followers...)
	d.alarmed(0)
}

// With one of three nodes down, the two others are needed: the disk of one of them counts.
func TestDiskOfANeededFollowerIsLow(t *testing.T) {
	t.Parallel()
	d := newDisks(t, "a", "b", "c")
	followers := d.followers()
	d.stop(followers[1])
	d.names = []string{d.leader(), followers[0]}
	d.set(5, followers[0])
	d.refuses("the disk of "+followers[0], followers[1]+" cannot be reached")
	d.set(50, followers[0])
	d.takes()
}
