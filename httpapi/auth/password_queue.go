package auth

import (
	"context"
	"runtime"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// passwordQueue limits how many passwords are checked or hashed at the same time: each takes tens of
// milliseconds of a core and 19 MiB. A few more requests may wait; one client can use at most half of the
// slots.
type passwordQueue struct {
	name    edge.Limit
	turns   chan struct{}
	waiting atomic.Int64
	places  int64 // maximum number of waiting requests
	clients *edge.Shares
	left    atomic.Pointer[chan struct{}] // closed when a client releases a slot
}

// hashPlaces is the maximum number of new passwords that may wait to be hashed. Only administrators
// create passwords, one at a time.
const hashPlaces = 8

// newPasswordQueue returns a queue that lets one request per two cores run, and as many as places
// wait.
func newPasswordQueue(name edge.Limit, places int) *passwordQueue {
	turns := max(1, runtime.GOMAXPROCS(0)/2)
	g := &passwordQueue{
		name: name, turns: make(chan struct{}, turns), places: int64(places), clients: edge.NewShares(int64(max(1, (turns+places)/2))),
	}
	g.left.Store(new(make(chan struct{})))
	return g
}

// enter waits for a slot; leave releases it. It returns an edge.LimitError if the queue is full or the
// context ends. A client that has used up its share of the slots waits for one of its own first, because
// many jobs behind one address may log in at once.
func (g *passwordQueue) enter(ctx context.Context, client string) error {
	for {
		left := *g.left.Load()
		if g.clients.Take(client, 1) {
			break
		}
		select {
		case <-left:
		case <-ctx.Done():
			return edge.OverLimit(g.name, 0, "too many passwords of one client to check at one time; try again later (the limit is %d)", g.clients.Most)
		}
	}
	defer g.waiting.Add(-1)
	if g.waiting.Add(1) <= g.places {
		select {
		case g.turns <- struct{}{}:
			return nil
		case <-ctx.Done():
		}
	}
	g.release(client)
	return edge.OverLimit(g.name, 0, "too many passwords to check at one time; try again later (%d may wait)", g.places)
}

// leave releases the slot that enter acquired for a client.
func (g *passwordQueue) leave(client string) {
	<-g.turns
	g.release(client)
}

func (g *passwordQueue) release(client string) {
	g.clients.Release(client, 1)
	close(*g.left.Swap(new(make(chan struct{}))))
}
