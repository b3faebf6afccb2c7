package server

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/process/timing"
)

// recoveryPause is the time between two attempts of a lagging node to catch up. A higher value makes reads fall
// back for longer after the node has recovered.
const recoveryPause = 20 * time.Millisecond

// freshReads makes requests wait until the node has every acknowledged write. If that is not possible, they fall
// back: they continue without the wait. It is safe for concurrent use.
type freshReads struct {
	node *edge.Node
	// isSingle reports whether the node is a single server, whose state is always fresh.
	isSingle func() bool
	// serving ends when the server shuts down.
	serving context.Context
	stop    context.CancelFunc
	// slots counts the waiting requests per client. Requests that wait for a cookie or a token have other slots,
	// because they fail if none is free.
	slots *edge.Shares
	// lagging is set from a wait that has timed out until the node has caught up.
	lagging   atomic.Bool
	fallbacks prometheus.Counter
}

func newFreshReads(node *edge.Node) (*freshReads, error) {
	f := &freshReads{
		node: node, isSingle: func() bool { return false },
		slots: edge.NewShares(int64(max(1, node.Limits().Connections/2))),
		fallbacks: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Name: "read_fallbacks_total",
			Help: "Reads without a consistency level, and logins, that may have missed writes because the node could not catch up with a leader.",
		}),
	}
	if single, ok := node.Freshness().(state.SingleServer); ok {
		f.isSingle = single.IsSingleServer
	}
	f.serving, f.stop = context.WithCancel(context.Background())
	return f, node.Registry().Register(f.fallbacks)
}

// await reports whether the node's state has every write that was acknowledged before the request, after waiting
// for up to Limits.Wait. It fails only if the request needs a token and has no valid one.
func (f *freshReads) await(req *edge.Request) (fresh bool, err error) {
	if f.isSingle() {
		return true, nil
	}
	client := ""
	if req.Route.Access != edge.AccessPublic {
		if client, err = f.node.Authenticator.Prove(req); err != nil {
			return false, err
		}
	}
	if client == "" {
		client = req.ClientNetwork()
	}
	if !f.lagging.Load() && f.waitOnce(client) {
		return true, nil
	}
	f.fallbacks.Inc()
	return false, nil
}

// waitOnce reports whether the node has caught up in time. After a timeout, it marks the node as lagging. The other
// failures need no mark, because they repeat at once while their cause lasts.
//
// The wait outlives a client that disconnects. Otherwise clients with a short timeout would never see a fallback.
func (f *freshReads) waitOnce(client string) bool {
	ctx, cancel := context.WithTimeout(f.serving, f.node.Limits().Wait)
	defer cancel()
	if f.catchUp(ctx, client) {
		return true
	}
	if ctx.Err() != nil && f.lagging.CompareAndSwap(false, true) {
		go f.awaitRecovery()
	}
	return false
}

// catchUp asks the leader for a read index, and reports whether the node has applied it before ctx ends.
func (f *freshReads) catchUp(ctx context.Context, client string) bool {
	index, err := f.node.Freshness().ReadIndex(ctx)
	if err != nil {
		return false
	}
	if index <= f.node.Reader().AppliedIndex() {
		return true
	}
	if !f.slots.Take(client, 1) {
		return false
	}
	defer f.slots.Release(client, 1)
	return f.node.Reader().WaitApplied(ctx, index) == nil
}

// awaitRecovery repeats the wait of a read until it succeeds in time, and then lets reads wait again.
func (f *freshReads) awaitRecovery() {
	for f.serving.Err() == nil {
		ctx, cancel := context.WithTimeout(f.serving, f.node.Limits().Wait)
		err := f.node.CatchUp(ctx)
		cancel()
		if err == nil {
			f.lagging.Store(false)
			return
		}
		_ = timing.Sleep(f.serving, recoveryPause) // the loop's condition sees the error
	}
}
