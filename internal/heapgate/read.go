package heapgate

import (
	"context"
	"errors"
	"net/http"
	"time"
)

// Step is the number of bytes that a read may take in between two calls of Pass. A read that takes in less never meets
// the gate.
const Step = 256 << 10

const (
	// patience is how long a read waits in total before it is refused. It is below the usual timeout of clients, 30 s.
	patience = 20 * time.Second
	// A read whose response has begun waits for begunPatience at a time instead, because a refusal cuts the response.
	// Unless the heap is full, it takes one Step per trickle, so that its client does not give up.
	begunPatience, trickle = 5 * time.Minute, 2 * time.Second
	// A read holds up no other once it has not come to the gate for absent, or has waited for its client for stalled.
	absent, stalled = time.Second, 20 * time.Millisecond
	pollInterval    = 10 * time.Millisecond
)

// The errors that end a read.
var (
	ErrFull     = errors.New("the node lacks the memory for this read beside its other work; try again later, or ask for its parts")
	ErrTooLarge = errors.New("the read needs more memory than the node has: ask for its parts, or raise the node's memory limit")
)

// Read is the place of one request at a gate. Only one goroutine may use it. A nil Read always passes.
type Read struct {
	gate           *Gate
	account, route string
	// Mark is Gate.Mark at the time when the request began to read. NewRead assumes that it begins now.
	Mark int64
	// NeedsNoSlot is set if the read takes none of the slots of long reads.
	NeedsNoSlot bool
	// Begun is set once a part of the response was sent. The caller may set it only before the first Pass. Later,
	// Begin and Send set it under Gate.mu.
	Begun     bool
	hasWaited bool
	waited    time.Duration
	err       error // the error that the caller has received

	// Gate.mu guards the remaining fields. Only the read's goroutine changes owner, which is nil outside the queue.
	owner       *account
	isWaiting   bool
	bytes       int64 // taken in so far
	activeUntil time.Time
	// hadCompany is set if other reads or other work have run beside this read. worked is Gate.worked at its start.
	hadCompany bool
	worked     int64
	// verdict is set once the read must end. endedAt is set too if the gate waits for its memory.
	verdict error
	endedAt time.Time
	// sendingTo is nil unless the read is in Send. isCut is set once the gate has interrupted that call.
	sendingTo http.ResponseWriter
	isCut     bool
}

// NewRead returns the place of a request, which must call Leave. It returns nil for a nil gate.
func (g *Gate) NewRead(account, route string) *Read {
	if g == nil {
		return nil
	}
	return &Read{gate: g, account: account, route: route, Mark: g.Mark()}
}

// Pass notes the bytes that the read has taken in, and returns once it may take in another Step. If that is not at
// once, it first calls beforeWait. It returns ErrFull or ErrTooLarge if the read must end.
func (r *Read) Pass(ctx context.Context, bytes int, beforeWait func()) error {
	if r == nil || r.mayRun(bytes, 0) {
		return r.Err()
	}
	if !r.hasWaited {
		r.hasWaited = true
		r.gate.outcomes.WithLabelValues(outcomeWaited).Inc()
	}
	beforeWait()
	began := time.Now()
	defer func() {
		r.waited += time.Since(began)
		r.gate.mu.Lock()
		defer r.gate.mu.Unlock()
		r.isWaiting = false
	}()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pollInterval):
			if r.mayRun(0, time.Since(began)) {
				return r.err
			}
		}
	}
}

// mayRun reports whether the read's wait is over. If the read must end, it also sets r.err.
func (r *Read) mayRun(bytes int, waited time.Duration) bool {
	g, now := r.gate, time.Now()
	g.mu.Lock()
	defer g.mu.Unlock()
	if r.owner == nil {
		g.add(r)
	}
	r.bytes += int64(bytes)
	r.activeUntil = now.Add(absent)
	g.measure()

	mustWait := g.isFull() || r.awaitsCollection(now, waited) || g.isBehind(r, now, waited)
	if mustWait && r.verdict == nil && !r.mayWait(waited) {
		r.verdict = ErrFull
	}
	r.err = r.verdict
	r.isWaiting = mustWait && r.err == nil

	if !mustWait {
		r.owner.hasRun = true
		g.lastStep = now
	}
	return !r.isWaiting
}

// isDueToTrickle reports whether the read's client has waited for so long that the read should take a step.
func (r *Read) isDueToTrickle(waited time.Duration) bool { return r.Begun && waited >= trickle }

// awaitsCollection reports whether the read must wait because the heap overflows. Begun responses still trickle then,
// but one by one, because the heap has no room for many steps at once.
func (r *Read) awaitsCollection(now time.Time, waited time.Duration) bool {
	mayTrickle := r.isDueToTrickle(waited) && now.Sub(r.gate.lastStep) >= watchInterval
	return !mayTrickle && r.gate.needsCollection()
}

func (r *Read) mayWait(waited time.Duration) bool {
	if r.Begun {
		return waited < begunPatience
	}
	isInTheWay := !r.isWaiting && !r.NeedsNoSlot && r.gate.isCrowdedFor(r.owner)
	return r.waited+waited < patience && !isInTheWay
}

// Begin notes that the response is about to begin, so that the gate prefers to end other reads. It returns an error if
// the gate has ended this read already. The caller can then still refuse the request. Begin never waits.
func (r *Read) Begin() error {
	if r == nil || r.owner == nil {
		return nil
	}
	r.gate.mu.Lock()
	defer r.gate.mu.Unlock()

	r.err = r.verdict
	if r.err == nil {
		r.Begun = true
	}
	return r.err
}

// Err returns the error with which Pass or Send has ended the read, or nil.
func (r *Read) Err() error {
	if r == nil {
		return nil
	}
	return r.err
}

// Send calls write, which sends to w and may wait for a slow client. Set the write deadline of w before. To end the
// read meanwhile, the gate moves that deadline into the past. Err then returns the reason, and the caller must drop the
// connection.
func (r *Read) Send(w http.ResponseWriter, write func() error) error {
	if r == nil || r.owner == nil {
		return write()
	}
	r.setSending(w, stalled)
	defer r.setSending(nil, absent)
	return write()
}

func (r *Read) setSending(w http.ResponseWriter, active time.Duration) {
	r.gate.mu.Lock()
	defer r.gate.mu.Unlock()
	r.gate.measure()
	r.sendingTo, r.activeUntil = w, time.Now().Add(active)
	r.Begun = true
	if r.isCut {
		r.err = r.verdict
	}
}

// Leave tells the gate that the read has dropped its memory, and reports the read if it has waited or was ended.
func (r *Read) Leave() {
	if r == nil || r.owner == nil {
		return
	}
	r.gate.mu.Lock()
	r.gate.remove(r)
	r.gate.mu.Unlock()
	r.report()
}

type contextKey struct{}

// With returns a context whose requests all share the place r, as those of a page of the console do.
func With(ctx context.Context, r *Read) context.Context {
	return context.WithValue(ctx, contextKey{}, r)
}

// From returns the place that With has stored, or nil.
func From(ctx context.Context) *Read {
	r, _ := ctx.Value(contextKey{}).(*Read)
	return r
}
