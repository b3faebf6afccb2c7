package auth

import (
	"context"
	"errors"
	"runtime"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// passwordQueue limits how many passwords are checked or hashed at the same time: each takes tens of milliseconds
// of a core and 19 MiB. A few more requests may wait; one client can use at most half of the slots for running and
// waiting requests.
type passwordQueue struct {
	name limits.Limit
	// clients counts the running and waiting requests of each client, waiting the latter, and running the former.
	clients, waiting, running limits.Pool
}

// maxWaitingHashes is the maximum number of new passwords that may wait to be hashed. Only administrators
// create passwords, one at a time.
const maxWaitingHashes = 8

// newPasswordQueue returns a queue that runs one password check per two cores, and at most atOnce if that is
// positive. places is the number of requests that may wait.
func newPasswordQueue(name limits.Limit, places, atOnce int) *passwordQueue {
	permits := max(1, runtime.GOMAXPROCS(0)/2)
	if atOnce > 0 {
		permits = min(permits, atOnce)
	}
	return &passwordQueue{
		name:    name,
		clients: limits.Pool{Share: int64(max(1, (permits+places)/2))},
		waiting: limits.Pool{Total: int64(places)},
		running: limits.Pool{Total: int64(permits)},
	}
}

// acquireSlot waits until a password check may run, and returns a function that releases its slot. It returns an
// limits.Error if the queue is full or the deadline passes. A client at its per-client limit is not refused at
// once, but waits for one of its earlier checks to finish, because many jobs behind one address may log in
// together.
func (g *passwordQueue) acquireSlot(ctx context.Context, client string) (leave func(), err error) {
	own, err := g.clients.Take(ctx, client, 1)
	if errors.Is(ctx.Err(), context.Canceled) && err != nil {
		return nil, ctx.Err() // the client has left
	}
	if err != nil {
		return nil, limits.OverShare(g.name, 0, "too many passwords of one client to check at one time; try again later (the limit is %d)", g.clients.Share)
	}

	running, err := g.awaitRun(ctx, client)
	if err == nil {
		return func() { running.Release(); own.Release() }, nil
	}

	own.Release()
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}
	return nil, limits.OverLimit(g.name, 0, "too many passwords to check at one time; try again later (%d may wait)", g.waiting.Total)
}

func (g *passwordQueue) awaitRun(ctx context.Context, client string) (limits.Hold, error) {
	place, err := g.waiting.TryTake(client, 1)
	if err != nil {
		return place, err
	}
	defer place.Release()
	return g.running.Take(ctx, client, 1)
}
