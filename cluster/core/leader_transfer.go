package core

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/command"
)

// HandOverTime bounds how long a leader on a LAN waits for its successor to start an election. It allows for
// a stall of the disk, and leaves a stopping node time to finish its requests and close its store.
const HandOverTime = 2 * time.Second

const (
	// catchUpSyncs allows for three slow disk syncs while a successor catches up: an entry waits for the sync in
	// progress at the successor, and for its own sync on both nodes.
	catchUpSyncs = time.Second
	// successorElectionTime bounds the wait for the result of the successor's election. Between distant nodes, that
	// includes new connections and several syncs, and may need a second attempt.
	successorElectionTime = 8 * time.Second
	// outcomePause is the interval between checks of whether the successor has become the leader.
	outcomePause = 100 * time.Millisecond
)

var (
	// errBehind refuses a leadership transfer to a voter that does not catch up with the log.
	errBehind     = errors.New("it does not catch up with the log")
	errNoElection = errors.New("it has not started an election")
	errNoWinner   = errors.New("the election has no winner yet")
)

// TransferTo transfers leadership to a voter, and logs the outcome. It returns nil once that voter is the
// leader. If this node is stopping, or if stepping down cancels ctx, it returns nil as soon as this node has
// stepped down.
func (c *Core) TransferTo(ctx context.Context, to string) error {
	c.HandedOver.Store(new(time.Now()))
	if err := c.transferLeadership(ctx, to); err != nil {
		c.Log.Warn("leadership was not handed over", "to", to, "error", err)
		return err
	}
	c.Log.Info("leadership was handed over", "to", to)
	return nil
}

func (c *Core) transferLeadership(ctx context.Context, to string) error {
	r := c.Raft()
	term := r.CurrentTerm()
	if r.State() != raft.Leader {
		return raft.ErrNotLeader
	}
	if err := c.stepDownFor(ctx, to, term); err != nil || c.Stopping.Load() {
		return err
	}
	return c.awaitElection(ctx, to, term)
}

// stepDownFor tells a voter to start an election, and returns nil once this node's leadership of the term is over.
func (c *Core) stepDownFor(ctx context.Context, to string, term uint64) error {
	r := c.Raft()
	defer r.trans.Hurry()()
	began := time.Now()
	if err := c.awaitSuccessor(ctx, raft.ServerID(to)); err != nil {
		return err
	}
	// Raft aborts a leadership transfer unless the successor receives the newest entries and the request to start
	// an election within one election timeout. Extend that timeout for a slow or distant successor.
	restore := c.extendElectionTimeout(2*time.Since(began) + 3*c.RoundTrip(to))
	defer restore()
	// Wait for the result of the leadership transfer with a timeout: Raft does not deliver that result while it
	// writes its log, and never once it has stopped.
	ctx, cancel := context.WithTimeout(ctx, max(HandOverTime, 4*c.Config.Election, 2*r.ReloadableConfig().ElectionTimeout))
	defer cancel()
	err := awaitFuture(ctx, r.LeadershipTransferToServer(raft.ServerID(to), raft.ServerAddress(c.AddressOf(to))))
	if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrRaftShutdown) {
		return err
	}
	// Wait until this node is no longer the leader, even after an error. The leadership transfer may still
	// succeed: the request to start an election may still be in flight, or another transfer may be in progress.
	for r.State() == raft.Leader && r.CurrentTerm() == term {
		if !c.AwaitView(ctx, c.Leadership.Get(), outcomePause) && r.State() == raft.Leader {
			return cmp.Or(err, errNoElection)
		}
	}
	return nil
}

// extendElectionTimeout raises Raft's election timeout to at least d, until restore is called. restore keeps a value
// that was set for another reason meanwhile.
func (c *Core) extendElectionTimeout(d time.Duration) (restore func()) {
	r := c.Raft()
	before := r.ReloadableConfig().ElectionTimeout
	if d <= before {
		return func() {}
	}
	replace := func(from, to time.Duration) {
		err := r.Settings.Change(func(s *raft.ReloadableConfig) {
			if s.ElectionTimeout == from {
				s.ElectionTimeout = max(to, s.HeartbeatTimeout)
			}
		})
		if err != nil {
			c.Log.Error("the election timeout was not changed", "error", err)
		}
	}
	replace(before, d)
	return func() { replace(d, before) }
}

// awaitSuccessor waits, before a leadership transfer, until the voter id has all current entries of the log, or
// this node is no longer the leader. The Raft library would wait for that too, but refuses writes meanwhile. If the
// library's wait fails twice, its version 1.7.3 may refuse writes permanently (hashicorp/raft issue 696).
func (c *Core) awaitSuccessor(ctx context.Context, id raft.ServerID) error {
	r := c.Raft()
	end := replication.Mark{Term: r.CurrentTerm(), Index: r.LastIndex()}
	limit := c.Config.Election + c.TimeFor(string(id), catchUpSyncs)
	for began := time.Now(); r.State() == raft.Leader && c.Progress.Get(id).Match.Before(end); time.Sleep(time.Millisecond) {
		if ctx.Err() != nil || time.Since(began) > limit {
			return errBehind
		}
	}
	return nil
}

// awaitElection returns nil once a voter leads in a term after the given one. It also asks that voter, because the new
// leader may be unable to reach this node.
func (c *Core) awaitElection(ctx context.Context, to string, term uint64) error {
	ctx, cancel := context.WithTimeout(ctx, max(successorElectionTime, 4*c.Raft().ReloadableConfig().ElectionTimeout))
	defer cancel()
	for ask := false; ; ask = true {
		v := c.Leadership.Get()
		switch {
		case v.LeaderID == to, errors.Is(ctx.Err(), context.Canceled):
			return nil
		case v.LeaderID != "" && v.Term > term:
			return fmt.Errorf("%s was elected instead", NameOf(v.LeaderID))
		case ctx.Err() != nil || c.Ctx.Err() != nil:
			return errNoWinner
		case ask && c.askIfLeader(ctx, to):
			return nil
		}
		c.AwaitView(ctx, v, outcomePause)
	}
}

// askIfLeader asks a member whether it is the leader. In every version, only a leader responds to
// MethodStatus with CodeOK.
func (c *Core) askIfLeader(ctx context.Context, id string) bool {
	code, err := c.AskMember(ctx, id, MethodStatus, nil, &struct{}{})
	return err == nil && code == command.CodeOK
}
