package limits

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// The causes for which a Pool does not grant units.
var (
	ErrShare = errors.New("the client has its share")
	ErrFull  = errors.New("other clients leave too little")
)

// Pool divides units, such as bytes or slots, among clients. A caller either waits for its units, or is refused at once.
//
// The waits of one client end in the order of their arrival. Among clients, the one that holds the least goes first.
// Set the exported fields before the first use; 0 means no limit. A Pool is safe for concurrent use.
type Pool struct {
	// Total is the maximum for all clients together, and Share the maximum for one.
	Total, Share int64
	// Ratio keeps a part of Total free for new clients. A client that holds units gets more only up to Ratio times the
	// units that stay free.
	Ratio int64

	mu       sync.Mutex
	used     int64
	held     map[string]int64
	queues   map[string][]*waiter
	arrivals uint64
}

type waiter struct {
	client  string
	units   int64
	arrival uint64
	granted chan struct{}
}

// Hold is a number of units that a client has of a Pool. The zero value has none. Only one goroutine may use a Hold.
type Hold struct {
	pool   *Pool
	client string
	units  int64
}

// TryTake takes units without waiting, or returns ErrShare or ErrFull. The Hold can grow even after an error.
func (p *Pool) TryTake(client string, units int64) (Hold, error) {
	hold := Hold{pool: p, client: client}
	err := hold.TryGrowTo(units)
	return hold, err
}

// Take waits for units. If ctx ends first, it returns ErrShare or ErrFull. Free units are granted even after the end of
// ctx, because a client that has closed only its sending side still reads the response.
func (p *Pool) Take(ctx context.Context, client string, units int64) (Hold, error) {
	w := p.takeOrQueue(client, units)
	if w == nil {
		return Hold{p, client, units}, nil
	}

	select {
	case <-w.granted:
	case <-ctx.Done():
		if err := p.leaveQueue(w); err != nil {
			return Hold{}, err
		}
	}
	return Hold{p, client, units}, nil
}

// Used returns the units that all clients hold.
func (p *Pool) Used() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used
}

// Held returns the units that one client holds.
func (p *Pool) Held(client string) int64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.held[client]
}

// hasWaiters reports whether any client waits.
func (p *Pool) hasWaiters() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.queues) > 0
}

// hasOthers reports whether another client holds units.
func (p *Pool) hasOthers(client string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.used > p.held[client]
}

// TryGrowTo raises a hold to so many units without waiting, or returns ErrShare or ErrFull.
func (h *Hold) TryGrowTo(units int64) error {
	if units <= h.units {
		return nil
	}

	h.pool.mu.Lock()
	defer h.pool.mu.Unlock()
	if err := h.pool.check(h.client, units-h.units); err != nil {
		return err
	}
	h.pool.add(h.client, units-h.units)
	h.units = units
	return nil
}

// ShrinkTo returns the units beyond the given number to the pool.
func (h *Hold) ShrinkTo(units int64) {
	if units >= h.units {
		return
	}

	h.pool.mu.Lock()
	defer h.pool.mu.Unlock()
	h.pool.add(h.client, units-h.units)
	h.units = units
	h.pool.grant()
}

// Release returns all units. It is safe to call it more than once.
func (h *Hold) Release() { h.ShrinkTo(0) }

// takeOrQueue returns nil if it has taken the units.
func (p *Pool) takeOrQueue(client string, units int64) *waiter {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.queues) == 0 && p.check(client, units) == nil {
		p.add(client, units)
		return nil
	}

	if p.queues == nil {
		p.queues = map[string][]*waiter{}
	}
	p.arrivals++
	w := &waiter{client: client, units: units, arrival: p.arrivals, granted: make(chan struct{})}
	p.queues[client] = append(p.queues[client], w)
	p.grant()
	return w
}

// leaveQueue ends a wait, and returns its cause. It returns nil if the units were granted meanwhile.
func (p *Pool) leaveQueue(w *waiter) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	at := slices.Index(p.queues[w.client], w)
	if at < 0 {
		return nil
	}

	cause := p.check(w.client, p.queues[w.client][0].units)
	p.dequeue(w.client, at)
	p.grant()
	if cause == nil {
		return ErrFull // it has left the free units to a client that needs more
	}
	return cause
}

func (p *Pool) dequeue(client string, at int) {
	queue := slices.Delete(p.queues[client], at, at+1)
	if len(queue) == 0 {
		delete(p.queues, client)
		return
	}

	p.queues[client] = queue
	if at == 0 { // clients that hold the same take turns
		p.arrivals++
		queue[0].arrival = p.arrivals
	}
}

// check returns nil if a client may have more units now.
func (p *Pool) check(client string, more int64) error {
	held, staysFree := p.held[client], p.Total-p.used-more
	switch {
	case p.Share > 0 && held+more > p.Share:
		return ErrShare
	case p.Total > 0 && staysFree < 0:
		return ErrFull
	case p.Ratio > 0 && held > 0 && held+more > p.Ratio*staysFree:
		return ErrShare
	}
	return nil
}

func (p *Pool) add(client string, units int64) {
	if p.held == nil {
		p.held = map[string]int64{}
	}

	p.used += units
	if held := p.held[client] + units; held > 0 {
		p.held[client] = held
	} else {
		delete(p.held, client)
	}
}

// grant ends all waits whose units are free.
func (p *Pool) grant() {
	for len(p.queues) > 0 {
		w := p.next()
		if w == nil {
			return
		}

		p.dequeue(w.client, 0)
		p.add(w.client, w.units)
		close(w.granted)
	}
}

// next returns the waiter that gets its units now, or nil. While a client that holds nothing waits for many units, no
// client gets more than a sixteenth of the pool, so that a stream of small requests cannot starve it.
func (p *Pool) next() *waiter {
	var (
		best       *waiter
		isStarving bool
	)
	for client, queue := range p.queues {
		if p.check(client, queue[0].units) != nil {
			isStarving = isStarving || p.held[client] == 0
		} else if best == nil || p.isAhead(queue[0], best) {
			best = queue[0]
		}
	}

	if best != nil && isStarving && p.held[best.client] > p.Total/16 {
		return nil
	}
	return best
}

func (p *Pool) isAhead(a, b *waiter) bool {
	if p.held[a.client] == p.held[b.client] {
		return a.arrival < b.arrival
	}
	return p.held[a.client] < p.held[b.client]
}
