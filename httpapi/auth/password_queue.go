package auth

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/slots"
)

// passwordQueue limits how many passwords are checked or hashed at the same time: each takes tens of milliseconds
// of a core and 19 MiB. A few more requests may wait; one client can use at most half of the slots for running and
// waiting requests.
type passwordQueue struct {
	name       edge.Limit
	permits    chan struct{}
	waiting    atomic.Int64
	maxWaiting int64 // maximum number of waiting requests
	most       int   // maximum number of running and waiting requests of one client
	clients    *slots.Slots
}

// maxWaitingHashes is the maximum number of new passwords that may wait to be hashed. Only administrators
// create passwords, one at a time.
const maxWaitingHashes = 8

// newPasswordQueue returns a queue that runs one password check per two cores, and at most atOnce if that is
// positive. places is the number of requests that may wait.
func newPasswordQueue(name edge.Limit, places, atOnce int) *passwordQueue {
	permits := max(1, runtime.GOMAXPROCS(0)/2)
	if atOnce > 0 {
		permits = min(permits, atOnce)
	}
	most := max(1, (permits+places)/2)
	return &passwordQueue{name: name, permits: make(chan struct{}, permits), maxWaiting: int64(places), most: most, clients: slots.New(most, 0)}
}

// acquireSlot waits until a password check may run, and returns a function that releases its slot. It returns an
// edge.LimitError if the queue is full or the deadline passes. A client at its per-client limit is not refused at
// once, but waits for one of its earlier checks to finish, because many jobs behind one address may log in
// together.
func (g *passwordQueue) acquireSlot(ctx context.Context, client string) (leave func(), err error) {
	free, err := g.clients.Take(ctx, client)
	if errors.Is(err, context.Canceled) {
		return nil, err // the client has left
	}
	if err != nil {
		return nil, edge.OverShare(g.name, 0, "too many passwords of one client to check at one time; try again later (the limit is %d)", g.most)
	}
	defer g.waiting.Add(-1)
	if g.waiting.Add(1) <= g.maxWaiting {
		select {
		case g.permits <- struct{}{}:
			return func() { <-g.permits; free() }, nil
		case <-ctx.Done():
		}
	}
	free()
	if errors.Is(ctx.Err(), context.Canceled) {
		return nil, ctx.Err()
	}
	return nil, edge.OverLimit(g.name, 0, "too many passwords to check at one time; try again later (%d may wait)", g.maxWaiting)
}
