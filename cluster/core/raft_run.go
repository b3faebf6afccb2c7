package core

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/logging"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// Raft is a running Raft with what belongs to it.
type Raft struct {
	*raft.Raft
	Layer    *transport.RaftLayer
	trans    *replication.Transport
	progress *replication.Progress
	Settings *replication.Settings
	ID       raft.ServerID
	pending  sync.WaitGroup // futures that Raft has not answered
	gate     sync.RWMutex   // held for writing while stopping is set: nothing is added to pending afterwards
	stopping bool
	down     chan struct{} // closed when Raft has stopped
	once     sync.Once
}

// answerTimeout bounds how long a stop waits for Raft to answer what it was given. A leader that
// has lost its followers gives up, and answers, when its lease ends, which is sooner.
const answerTimeout = 2 * time.Second

// lonelyTimeout is answerTimeout where a majority has stopped before: what is in the log is not
// committed any more, and only what Raft has yet to read is waited for, since it would never answer
// that after its end.
const lonelyTimeout = 50 * time.Millisecond

// Hooks connect Raft with what knows the other members.
type Hooks struct {
	// Find returns where a server is that the membership has at an address.
	Find func(serverID, address string) string
	// Level returns the level at which a message of Raft is logged.
	Level func(own slog.Level, message string, args []any) slog.Level
	// Lost is called when a connection to a server ends, Appended with the outcome of each append
	// to the log.
	Lost     func(serverID string)
	Appended func(error)
}

// StartRaft opens the port for Raft and runs it on the store.
func (c *Core) StartRaft(hooks Hooks) error {
	if c.Identity().Forming > 0 {
		if err := c.bootstrap(hooks); err != nil {
			return fmt.Errorf("bootstrap: %w", err)
		}
	}
	if err := c.checkLog(); err != nil {
		return err
	}
	if err := c.Ctx.Err(); err != nil {
		return err // the check of the log has ended early, and Raft must not read what it has left out
	}
	if err := c.Store.DropForeign(c.Config.Machine.Position()); err != nil {
		return err
	}
	c.Store.RefuseAppend, c.Store.BeforeSync, c.Store.MayTruncate = c.Config.RefuseAppend, c.Config.BeforeSync, c.guardLog
	c.Store.Leads = func() bool { return c.Raft() != nil && c.Raft().State() == raft.Leader }
	c.Store.Needed, c.Store.MayJournal = c.neededByMembers, c.Config.MayJournal
	c.Store.BeginJournal()
	id := raft.ServerID(c.ServerID())
	conf := c.Config.raftConfig(id, logging.NewRaftLogger(c.Log, quietWhenDeposed(hooks.Level)))
	layer := c.Transport.OpenRaft(string(id), c.Config.ClusterAdvertise, hooks.Lost)
	layer.Moved = c.hasMoved
	trans := replication.NewTransport(raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream:          layer,
		MaxPool:         3,
		MaxRPCsInFlight: replication.MostInFlight,
		Timeout:         c.Config.RPCTimeout,
		Logger:          conf.Logger,
	}), c.Progress, replication.Hooks{
		ID: id, RoundTrip: c.RoundTrip, Stuck: c.IsStuck, Find: hooks.Find, Skip: c.skipHeld, Wrap: c.Config.WrapPipeline,
	})
	if !c.Config.WriteLogFirst {
		c.Store.Writing = trans.SendEarly()
	}
	store := raftlog.ForRaft(c.Store, c.Fail)
	cache, err := raft.NewLogCache(64, store)
	if err != nil {
		_ = trans.Close()
		return err
	}
	c.replayed = c.Config.Machine.AppliedIndex()
	machine := installs{c.Config.Machine, c, cache, trans}
	r, err := raft.NewRaft(conf, machine, trans.Notifying(cache, hooks.Appended), store, machine.Snapshots(), trans)
	if err != nil {
		_ = trans.Close()
		return fmt.Errorf("raft: %w", err)
	}
	trans.Serve(r)
	now := time.Now()
	c.RaftSince.Store(&now)
	c.running.Store(&Raft{
		Raft: r, Layer: layer, ID: id, Settings: replication.NewSettings(r), trans: trans, progress: c.Progress, down: make(chan struct{}),
	})
	c.Tasks.Go(c.adaptTimeouts)
	return nil
}

// quietWhenDeposed logs no errors for the requests that the transport holds back after a leadership has ended.
func quietWhenDeposed(level func(slog.Level, string, []any) slog.Level) func(slog.Level, string, []any) slog.Level {
	return func(own slog.Level, message string, args []any) slog.Level {
		if err, _ := logging.Args(args).Get("error").(error); errors.Is(err, raft.ErrNotLeader) {
			return slog.LevelDebug
		}
		return level(own, message, args)
	}
}

// Raft returns the running Raft, nil until the node is a member.
func (c *Core) Raft() *Raft { return c.running.Load() }

// IsStuck reports whether a write of the log, or the state machine, hangs, so that another member should
// lead.
func (c *Core) IsStuck() bool {
	since := c.applying.Load()
	return c.Store.Stuck() > c.Config.SilentAfter || since != 0 && time.Since(time.Unix(0, since)) > c.Config.ApplyLimit
}

// bootstrap writes the first configuration, this node alone as voter, into an empty store. A store
// that a crash left between term and first entry is created again.
func (c *Core) bootstrap(hooks Hooks) error {
	last, err := c.Store.LastIndex()
	if err != nil || last > 0 {
		return err
	}
	if c.Config.Machine.AppliedIndex() > 0 {
		return nil // a snapshot has replaced the log
	}
	if term, err := c.Store.Term(); err != nil {
		return err
	} else if term > 0 {
		if err := c.Store.Close(); err != nil {
			return err
		}
		if err := raftlog.Remove(c.Config.DataDir); err != nil {
			return err
		}
		if err = c.openStore(); err != nil {
			return err
		}
	}
	id, address := raft.ServerID(c.ServerID()), raft.ServerAddress(c.Config.ClusterAdvertise)
	_, trans := raft.NewInmemTransport(address)
	servers := raft.Configuration{Servers: []raft.Server{{ID: id, Address: address, Suffrage: raft.Voter}}}
	store := raftlog.ForBootstrap(c.Store)
	conf := c.Config.raftConfig(id, logging.NewRaftLogger(c.Log, hooks.Level))
	err = raft.BootstrapCluster(conf, store, store, c.Config.Machine.Snapshots(), trans, servers)
	if err != nil && store.Cause() != nil {
		return store.Cause()
	}
	return err
}

// ApplyEntry starts an encoded entry on its way; outcome, which must be called, waits for it.
func (c *Raft) ApplyEntry(data []byte) raft.ApplyFuture {
	if !c.enter() {
		return nil
	}
	return c.Apply(data, time.Second)
}

// enter counts a future in pending; who waits for it takes it off again. It refuses once the stop
// has begun.
func (c *Raft) enter() bool {
	c.gate.RLock()
	defer c.gate.RUnlock()
	if c.stopping {
		return false
	}
	c.pending.Add(1)
	return true
}

// Outcome waits for the results of an entry of that many commands, and says when the state machine began with
// it. If there are none, sure tells that the entry was surely not appended.
func (c *Raft) Outcome(f raft.ApplyFuture, commands int) (results []command.Result, begun time.Time, sure bool, failure *command.Error) {
	if f == nil {
		return nil, begun, true, command.Errorf(command.CodeNotLeader, "this node is stopping")
	}
	defer c.pending.Done()
	if err := c.wait(f); err != nil {
		return nil, begun, replication.SurelyNotDone(err), &command.Error{Code: command.CodeNotLeader, Message: "the leader changed", Err: err}
	}
	timed, _ := f.Response().(timedAnswer)
	switch v := timed.answer.(type) {
	case []command.Result:
		if len(v) == commands {
			return v, timed.begun, false, nil
		}
		return nil, begun, false, command.Errorf(command.CodeInternal, "%d results for %d commands", len(v), commands)
	case error:
		return nil, begun, false, &command.Error{Code: command.CodeFailed, Message: "the state machine has stopped", Err: v}
	default:
		return nil, begun, false, command.Errorf(command.CodeInternal, "the state machine answered with a %T", v)
	}
}

// wait returns the error of a future that enter has counted. Raft never answers what lay in one of
// its channels when it was stopped; stop therefore waits for the answers first, and if even that
// was too short, this wait ends with Raft.
func (c *Raft) wait(f raft.Future) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	select {
	case err := <-done:
		return err
	case <-c.down:
	}
	select {
	case err := <-done:
		return err
	case <-time.After(100 * time.Millisecond):
		return raft.ErrRaftShutdown
	}
}

// stop ends Raft and its connections, and waits for its goroutines. It waits for the answers that are due at most as
// long as given. It may be called again.
func (c *Raft) stop(wait time.Duration) error {
	c.gate.Lock()
	c.stopping = true
	c.gate.Unlock()
	c.Layer.StopWaiting()
	c.awaitAnswers(wait)
	c.trans.Hurry()
	ended := c.Shutdown()
	c.progress.CutAll()
	err := ended.Error()
	c.once.Do(func() { close(c.down) })
	c.trans.CloseStreams()
	return errors.Join(err, c.trans.Close())
}

// awaitAnswers returns when Raft has answered every future, or after the time given.
func (c *Raft) awaitAnswers(wait time.Duration) {
	answered := make(chan struct{})
	go func() {
		c.pending.Wait()
		close(answered)
	}()
	select {
	case <-answered:
	case <-time.After(wait):
	}
}
