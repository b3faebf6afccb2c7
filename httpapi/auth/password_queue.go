package auth

import (
	"context"
	"runtime"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// passwordQueue limits how many passwords are checked or hashed at the same time: each takes tens
// of milliseconds of a core and 19 MiB. A few more requests may wait; one client can use at most
// half of the places.
type passwordQueue struct {
	name    edge.Limit
	turns   chan struct{}
	waiting atomic.Int64
	places  int64 // that may wait
	clients *edge.Shares
	left    atomic.Pointer[chan struct{}] // closed when a client gives a place back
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

// enter waits for a turn; leave ends it. If too many wait already, or if the context ends, it returns
// an edge.LimitError. A client that has all of its places waits for one of them first: many jobs
// behind one address log in at the same time.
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

// leave ends the turn of a client.
func (g *passwordQueue) leave(client string) {
	<-g.turns
	g.release(client)
}

func (g *passwordQueue) release(client string) {
	g.clients.Release(client, 1)
	close(*g.left.Swap(new(make(chan struct{}))))
}
