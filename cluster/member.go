package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/read"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/cluster/write"
	"github.com/dapple-catalogue/dapple/transport"
)

// Member is the part of a node that belongs to a cluster, or is about to join one. It is safe for concurrent use.
type Member struct {
	*read.Reader
	*write.Writer
	*members.Members

	core      *core.Core
	join      *join.Joiner
	watch     *watch.Watcher
	directory *directory
	time      *timekeeper

	certificateEnds atomic.Pointer[func() map[string]int64] // set by WatchVitals
}

// Open opens the node's data folder and its port, but contacts no other node until Join is called. So if the rest
// of the process fails to start before Join, the cluster has not gained a dead member. Shutdown may be called
// without Join.
func Open(ctx context.Context, cfg Config) (*Member, error) {
	c := core.New(cfg)
	n := &Member{core: c, join: &join.Joiner{Core: c}}
	n.watch = watch.New(c, n.join)
	n.time = newTimekeeper(c, n.join)
	n.Reader, n.Writer = read.New(c, n.watch), write.New(c, n.watch, n.time)
	n.Members = members.New(c, n.join, n.watch, n.Reader, n.Writer)
	n.join.TakeIn = n.TakeIn
	c.Foreign = n.join.NoteForeign
	if err := n.open(ctx); err != nil {
		n.core.End()
		return nil, fmt.Errorf("cluster: %w", errors.Join(err, n.core.CloseParts(false)))
	}
	n.watch.MeasureDisk()
	return n, nil
}

// Join makes the node form, join or rejoin its cluster in the background. Call it once, after Open.
func (m *Member) Join() {
	m.core.Transport.Start()
	m.core.Tasks.Go(m.watch.WatchDisk)
	m.core.Tasks.Go(m.time.run)
	m.core.Tasks.Go(m.joinAndRun)
}

// Failed returns a channel that delivers the node's fatal error, once. The process should then exit.
func (m *Member) Failed() <-chan error { return m.core.Failed() }

// IsLeader reports whether Raft considers this node the leader. The result may be stale: another node may have
// been elected.
func (m *Member) IsLeader() bool { return m.core.IsLeader() }

// open opens the port for other nodes, reads the data folder, and applies the Raft log entries that the node knows
// to be committed.
func (m *Member) open(ctx context.Context) error {
	if err := m.core.Listen(m.internalMethods(), m.join.IsMember, m.join.IsClosed); err != nil {
		return err
	}
	m.directory = &directory{read: m.core.Config.Machine.Registered}
	if err := m.join.ReadAddresses(); err != nil {
		return err
	}
	if err := m.core.OpenFolder(); err != nil {
		return err
	}
	if err := m.core.Replay(ctx); err != nil && ctx.Err() == nil {
		m.core.Fail(err) // a failed replay is fatal, like every other fault of the log
	}
	return ctx.Err()
}

func (m *Member) internalMethods() map[byte]transport.Method {
	return map[byte]transport.Method{
		core.MethodHello:     {Name: "hello", Forming: true, Handle: m.join.HandleHello},
		core.MethodPledge:    {Name: "pledge", Forming: true, Handle: m.join.HandlePledge},
		core.MethodJoin:      {Name: "join", Forming: true, OwnCluster: true, Handle: m.HandleJoin},
		core.MethodPropose:   {Name: "propose", Handle: m.HandlePropose},
		core.MethodPoll:      {Name: "poll", Handle: m.watch.HandlePoll},
		core.MethodCommit:    {Name: "commit", Handle: m.handleCommit},
		core.MethodHistory:   {Name: "history", Handle: m.core.HandleHistory},
		core.MethodStatus:    {Name: "status", Handle: m.handleStatus},
		core.MethodConfirm:   {Name: "confirm", Handle: m.HandleConfirm},
		core.MethodReadIndex: {Name: "read_index", Handle: m.HandleReadIndex},
		core.MethodNotice:    {Name: "notice", Handle: m.watch.HandleNotice},
		core.MethodRecall:    {Name: "recall", Forming: true, Handle: m.join.HandleRecall},
		core.MethodChange:    {Name: "change", Handle: m.HandleChange},
		core.MethodLearner:   {Name: "learner", Handle: m.HandleLearner},
		core.MethodTraced:    {Name: "propose_traced", Handle: m.HandleTraced},
		core.MethodTime:      {Name: "time", Forming: true, Handle: m.time.handleTime},
		core.MethodLocate:    {Name: "locate", Forming: true, Handle: m.join.HandleLocate},
		core.MethodSync:      {Name: "sync", Handle: m.watch.HandleSync},
		core.MethodReport:    {Name: "report", Handle: m.handleReport},

		core.MethodWithLogins: {Name: "propose", Handle: m.HandleWithLogins},
	}
}

// joinAndRun makes the node a member, and then starts Raft and the background work.
func (m *Member) joinAndRun() {
	if m.core.WhyFailed() != nil {
		return // the node has already failed, because it could not replay its log
	}
	err := m.join.BecomeMember()
	if err == nil {
		m.core.Store.Hold(m.watch.Own.Report().HoldsFrom)
		err = m.core.StartRaft(m.watch.Hooks())
	}
	if err != nil {
		if m.core.Ctx.Err() == nil {
			m.core.Fail(err)
		}
		return
	}
	m.core.SetPhase("")
	m.core.Tasks.Go(func() { m.core.WatchRaft(m.runLeaderTerm) })
	m.core.Tasks.Go(m.core.WatchHealth)
	m.watch.Start()
	m.join.Stay()
	m.Reader.Start()
	m.Writer.Start()
}

// ReadLog calls visit with the entries that this node has applied, from an index on, until visit
// returns false. It returns raft.ErrLogNotFound if the log no longer has one of them.
func (m *Member) ReadLog(from uint64, visit func(*raft.Log) (more bool)) error {
	applied, term := m.core.Config.Machine.Position()
	if from > applied {
		return nil
	}
	// A snapshot changes the state before the log drops the replaced entries, which may never have been committed.
	// Only a log that has the state's last entry has the right ones before it.
	var last raft.Log
	if err := m.core.Store.GetLog(applied, &last); err != nil {
		return err
	}
	if last.Term != term {
		return raft.ErrLogNotFound
	}
	return m.core.Store.Read(from, applied, visit)
}

// HoldLog keeps Raft from truncating the log entries at index from and later until the next call, within a size
// limit and the free disk space. If from is 0, Raft may truncate as usual. A call before Join covers the first
// truncation.
func (m *Member) HoldLog(from uint64) {
	m.watch.Own.SetHoldsFrom(from)
	if m.core.Raft() != nil {
		m.core.Store.Hold(from)
	}
}

// LeaderHold returns the index that this follower's leader has last passed to HoldLog, and the leader's term. from
// is 0 if the leader reports no hold. term is 0 if there is no leader, or if it has not responded yet.
func (m *Member) LeaderHold() (from, term uint64) {
	v := m.core.Leadership.Get()
	if v.Leading || v.LeaderID == "" {
		return 0, 0
	}
	if leader := m.watch.Peer(v.LeaderID); leader.Ever {
		return leader.Report.HoldsFrom, v.Term
	}
	return 0, 0
}
