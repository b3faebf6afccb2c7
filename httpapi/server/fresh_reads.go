package server

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// headerFallback marks the response to a request that fell back, so that it may miss acknowledged writes.
const headerFallback = "X-Dapple-Fallback"

// recoveryPause is the time between two attempts to catch up. A higher value makes a node notice its recovery later.
const recoveryPause = 50 * time.Millisecond

// readMode says whether a node can serve linearizable reads.
type readMode = int32

const (
	modeWait     readMode = iota // reads wait until the node has caught up
	modeBehind                   // the node knows a leader, but has not caught up in time
	modeNoLeader                 // the node knows no leader
)

// The values of a member's field "reads" in the cluster's status.
const (
	readsRefused  = "refused"
	readsFallBack = "fall_back"
)

// fallbackRule says when a request continues on a state that may lack acknowledged writes, instead of being refused.
type fallbackRule uint8

const (
	fallBackNever         fallbackRule = iota
	fallBackWithoutLeader              // default reads at a node whose default is levelFresh
	fallBackAlways                     // logins
)

var (
	errBehind = command.Errorf(command.CodeNotReady,
		"this node has not caught up with the leader, and could miss recent writes; retry, or ask another node")
	errNoLeader = command.Errorf(command.CodeNoLeader, "this node knows no leader, and could miss recent writes; retry, or ask another node")
	errNoSlot   = limits.OverShare(limits.Waits, 0,
		"too many reads of one client wait for this node to catch up (the limit is half of --max-connections); retry, or ask another node")
)

// freshReads makes requests wait until the node has every acknowledged write. If that is not possible, it refuses
// them, unless their fallbackRule lets them continue. It is safe for concurrent use.
type freshReads struct {
	shared *edge.Shared
	// defaultLevel is the level of reads that name none.
	defaultLevel consistencyLevel
	// serving ends when the server has shut down.
	serving context.Context
	stop    context.CancelFunc
	// timeout ends the waits of reads after Limits.Wait.
	timeout sharedTimeout
	// slots counts the waiting requests per client. Requests that wait for a cookie or a token have other slots.
	slots     limits.Pool
	fallbacks prometheus.Counter

	mode atomic.Int32 // a readMode; changed under mu
	// cause says why the node has last failed to catch up.
	cause atomic.Pointer[error]

	mu sync.Mutex
	// since is the time at which the mode last changed.
	since time.Time
	// wouldRefuse is set while the watch finds that a default read would be refused, even if no client sends one.
	wouldRefuse bool
}

func newFreshReads(shared *edge.Shared, defaultLevel consistencyLevel) (*freshReads, error) {
	f := &freshReads{
		shared:       shared,
		defaultLevel: defaultLevel,
		slots:        limits.Pool{Share: shared.Gate.Waits.Share},
		fallbacks: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Name: "read_fallbacks_total",
			Help: "Reads that may have missed writes, because the node has --default-consistency fresh and knew no leader. Logins do not count.",
		}),
	}
	f.serving, f.stop = context.WithCancel(context.Background())
	f.timeout = sharedTimeout{parent: f.serving, length: shared.Limits().Wait}
	return f, errors.Join(shared.Registry().Register(f.fallbacks), shared.Registry().Register(newCatchUpGauge(shared)))
}

// await waits for up to Limits.Wait until the node's state has every write that was acknowledged before the request.
// If the request falls back instead, await sets req.FellBack. It fails if the read is refused, or if the request
// needs a token and has no valid one.
func (f *freshReads) await(req *edge.Request, rule fallbackRule) (err error) {
	if f.shared.Freshness().IsSingleServer() {
		return nil
	}
	client := ""
	if req.Route.Access != edge.AccessPublic {
		if client, err = f.shared.Authenticator.Prove(req); err != nil {
			return err
		}
	}
	if client == "" {
		client = req.ClientNetwork()
	}

	mode, err := f.chooseMode(client)
	if err == nil {
		err = f.refusal(mode)
	}

	switch {
	case err == nil:
		return nil
	case rule == fallBackWithoutLeader && mode == modeNoLeader:
		f.fallbacks.Inc()
	case rule != fallBackAlways:
		return err
	}

	req.FellBack = true
	req.SetResponseHeader(headerFallback, "true")
	return nil
}

// refusal returns the error of a linearizable read in a mode, or nil for modeWait.
func (f *freshReads) refusal(mode readMode) error {
	switch mode {
	case modeWait:
		return nil
	case modeBehind:
		return errBehind
	}

	// The cluster's own error says which voters are missing.
	if cause := f.cause.Load(); cause != nil && edge.CodeOf(*cause) == command.CodeNoLeader {
		return *cause
	}
	return errNoLeader
}

// fallsBackIn reports whether default reads fall back in a mode.
func (f *freshReads) fallsBackIn(mode readMode) bool {
	return mode == modeNoLeader && f.defaultLevel == levelFresh
}

// chooseMode returns modeWait once the node has caught up, or else what to do with the read. After a failed wait, it
// returns at once until the node has recovered, or has found or lost a leader. The only error is errNoSlot.
//
// The wait outlives a client that disconnects. Otherwise clients with a short timeout would never get a response.
func (f *freshReads) chooseMode(client string) (readMode, error) {
	if mode := f.mode.Load(); mode != modeWait && mode == f.modeAfterFailure() {
		return mode, nil
	}
	mode, err := f.tryCatchUp(f.timeout.start(), client)
	if mode == modeWait {
		return mode, err
	}
	f.cause.Store(&err)
	if f.shared.RequireCluster() == nil { // a node that is still joining has no fault to report
		f.setMode(mode, err)
	}
	return mode, nil
}

// tryCatchUp waits until the node has caught up, and then returns modeWait. So it does with errNoSlot. Otherwise, at
// the latest when ctx ends, it returns what to do with a read, and why the node has not caught up.
func (f *freshReads) tryCatchUp(ctx context.Context, client string) (readMode, error) {
	for {
		err := f.catchUp(ctx, client)
		if err == nil || errors.Is(err, errNoSlot) {
			return modeWait, err
		}
		if f.shared.CheckStall() != nil {
			return modeBehind, err
		}
		// A node that has just found or lost its leader fails at once, so retry before refusing.
		if mode := f.modeAfterFailure(); mode != modeBehind || timing.Sleep(ctx, recoveryPause) != nil {
			return mode, err
		}
	}
}

// modeAfterFailure returns what to do with a read for which the node cannot catch up.
func (f *freshReads) modeAfterFailure() readMode {
	if f.shared.Freshness().KnowsLeader() {
		return modeBehind
	}
	return modeNoLeader
}

// catchUp asks the leader for a read index, and waits until the node has applied it.
func (f *freshReads) catchUp(ctx context.Context, client string) error {
	index, err := f.shared.Freshness().ReadIndex(ctx)
	if err != nil || index <= f.shared.Reader().AppliedIndex() {
		return err
	}
	slot, err := f.slots.TryTake(client, 1)
	if err != nil {
		return errNoSlot
	}
	defer slot.Release()
	return f.shared.AwaitUnlessStalled(ctx, index)
}

// setMode logs a change of the mode, and shows it in the cluster's status. Only awaitRecovery sets modeWait.
func (f *freshReads) setMode(mode readMode, cause error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	old := f.mode.Swap(mode)
	if old == mode {
		return
	}
	log, lasted := f.shared.Logger(), time.Since(f.since).Round(time.Millisecond)
	f.since = time.Now()
	switch {
	case old == modeWait:
		go f.awaitRecovery()
	case f.fallsBackIn(old):
		log.Info("reads no longer fall back", "after", lasted)
	case mode == modeWait, f.fallsBackIn(mode):
		log.Info("this node has stopped refusing reads", "after", lasted)
	}

	switch {
	case mode == modeBehind:
		log.Warn("this node is refusing reads: it cannot catch up with the leader", "cause", cause)
	case f.fallsBackIn(mode):
		log.Warn("reads fall back, and may miss recent writes: this node knows no leader", "cause", cause)
	case mode == modeNoLeader:
		log.Warn("this node is refusing reads: it knows no leader", "cause", cause)
	}
	f.reportReads()
}

// setWouldRefuse records the result of the watch, and shows it in the cluster's status.
func (f *freshReads) setWouldRefuse(wouldRefuse bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.wouldRefuse != wouldRefuse {
		f.wouldRefuse = wouldRefuse
		f.reportReads()
	}
}

// reportReads tells the cluster's status what the node does with default reads. The caller holds mu.
func (f *freshReads) reportReads() {
	state := ""
	switch mode := f.mode.Load(); {
	case f.defaultLevel == levelSession: // default reads do not wait
	case f.fallsBackIn(mode):
		state = readsFallBack
	case mode != modeWait, f.wouldRefuse:
		state = readsRefused
	}
	f.shared.Freshness().ReportReads(state)
}

// awaitRecovery repeats the wait of a read until it succeeds in time, and then lets reads wait again.
func (f *freshReads) awaitRecovery() {
	for f.serving.Err() == nil {
		ctx, cancel := context.WithTimeout(f.serving, f.shared.Limits().Wait)
		err := f.shared.CatchUp(ctx)
		cancel()
		if err == nil {
			f.setMode(modeWait, nil)
			return
		}
		f.cause.Store(&err)
		_ = timing.Sleep(f.serving, recoveryPause) // the loop's condition sees the error
	}
}
