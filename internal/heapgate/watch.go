package heapgate

import (
	"net/http"
	"slices"
	"time"
)

const (
	watchInterval = 50 * time.Millisecond
	// grace is how long the heap may stay full before reads are ended. busyGrace applies beside other work, which may
	// have filled the heap, and frees its memory soon.
	grace, busyGrace = time.Second, 10 * time.Second
	// cutGrace is how long the gate then prefers to refuse reads, and how long a client may pause without losing that
	// protection. Without a limit, an account could keep its hoard by sending new reads.
	cutGrace = 3 * time.Second
	// standstill is how long reads wait for an overflow that they have not caused, if none of them runs. busyGrace
	// replaces it beside other work.
	standstill = 2 * trickle
	// departure is how long the gate waits for ended reads to drop their memory before it ends more.
	departure = 5 * time.Second
)

// watch runs periodically while the gate has reads. The reads cannot do its work, because all of them may be waiting
// for their clients.
func (g *Gate) watch() {
	isCopying := g.cfg.IsCopying != nil && g.cfg.IsCopying()
	pause := watchInterval
	if g.inspect(isCopying) {
		began := time.Now()
		g.cfg.Heap.Collect()
		g.relieve(began)
		pause = max(pause, time.Since(began)) // these collections take at most half of the time
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.isWatched = len(g.reads) > 0; g.isWatched {
		time.AfterFunc(pause, g.watch)
	} else {
		g.isCopying, g.fullSince, g.refuseFrom = false, time.Time{}, time.Time{}
	}
}

// inspect does the periodic work that needs no collection, and reports whether one is due.
func (g *Gate) inspect(isCopying bool) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	now := time.Now()
	g.isCopying = isCopying
	g.measure()
	g.advancePermit(now)
	isDeparting := false
	for _, r := range g.reads {
		r.hadCompany = r.hadCompany || isCopying
		r.cutIfStalled(now)
		isDeparting = isDeparting || r.verdict != nil && now.Sub(r.endedAt) < departure
	}
	if g.isFull() || !g.needsCollection() {
		g.refuseFrom = time.Time{}
	}
	if !g.isFull() {
		g.fullSince = time.Time{}
		return g.needsCollection() || g.awaitsSettlement(now)
	}
	return !isDeparting
}

// cutIfStalled interrupts a read that must end, but waits for its client.
func (r *Read) cutIfStalled(now time.Time) {
	if r.verdict != nil && r.sendingTo != nil && !r.isCut && now.After(r.activeUntil) {
		r.isCut = http.NewResponseController(r.sendingTo).SetWriteDeadline(now.Add(-time.Second)) == nil
	}
}

// relieve follows a collection that began at the given time. It ends reads if the heap has been full for long.
func (g *Gate) relieve(began time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.settle(g.cfg.Heap.Live())
	if !g.isFull() {
		g.fullSince = time.Time{}
		g.refuseFutileWaits(began)
		return
	}
	if g.fullSince.IsZero() {
		g.fullSince = began
	}
	wait, charge := grace, anyCharge
	switch {
	case g.isBusy() && g.areReadsToBlame(sureCharge): // that work does not pause, and needs the memory now
		wait, charge = 0, sureCharge
	case g.isBusy():
		wait = busyGrace
	}
	if overdue := began.Sub(g.fullSince) - wait; overdue >= 0 {
		g.endHeaviest(charge, overdue < cutGrace)
	}
}

// refuseFutileWaits follows a collection that began at the given time, and has left the gate no read to end. If the heap
// has overflowed for long even so, it refuses the waiting reads that have sent nothing.
func (g *Gate) refuseFutileWaits(began time.Time) {
	switch {
	case !g.needsCollection():
		g.refuseFrom = time.Time{}
	case g.refuseFrom.IsZero() && g.isBusy():
		g.refuseFrom = began.Add(busyGrace)
	case g.refuseFrom.IsZero():
		g.refuseFrom = began.Add(standstill)
	case began.After(g.refuseFrom) && began.Sub(g.lastStep) >= standstill:
		for _, r := range g.reads {
			if r.isWaiting && !r.Begun && r.verdict == nil {
				r.verdict = ErrFull
			}
		}
	}
}

// endHeaviest ends reads of the heaviest account from the end of the queue, until they have half of the bytes that it
// has read. With prefersRefusal, it first ends the reads that it can still refuse, and spares the responses that their
// clients are reading. Of the remaining reads, it spares the first, unless that is the only one.
func (g *Gate) endHeaviest(charge func(*account) int64, prefersRefusal bool) {
	owner, bytes := g.heaviest(charge)
	reads := slices.DeleteFunc(slices.Clone(g.reads), func(r *Read) bool { return r.owner != owner })
	canRefuse := slices.ContainsFunc(reads, func(r *Read) bool { return !r.Begun })
	if prefersRefusal && canRefuse {
		reads = refusalsLast(reads)
	}

	var ended int64
	for _, r := range slices.Backward(reads[min(1, len(reads)-1):]) {
		if r.verdict == nil {
			r.verdict, r.endedAt = g.verdictFor(r), time.Now()
		}
		if ended += r.bytes; ended >= bytes/2 {
			return
		}
	}
}

// refusalsLast returns the responses whose clients have stopped reading, and then the reads that have sent nothing.
func refusalsLast(reads []*Read) []*Read {
	var abandoned, unsent []*Read
	for _, r := range reads {
		switch {
		case !r.Begun:
			unsent = append(unsent, r)
		case r.sendingTo != nil && time.Since(r.activeUntil) >= cutGrace:
			abandoned = append(abandoned, r)
		}
	}
	return append(abandoned, unsent...)
}

// verdictFor returns ErrTooLarge only if nothing but the read can have filled the heap, because no client retries then.
func (g *Gate) verdictFor(r *Read) error {
	if r.hadCompany || r.worked != g.worked.Load() || g.live < g.levels.ceiling || r.owner.charge < g.levels.tooLarge {
		return ErrFull
	}
	return ErrTooLarge
}
