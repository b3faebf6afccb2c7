package edge

import (
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/limits/slots"
)

const (
	// roomPerStart is the part of the heap's room for which one account may start one list at a time.
	roomPerStart = 16 << 20
	// startingAccounts is the number of accounts that can use all their starts at once.
	startingAccounts = 4
	// roomPerLookup is the part of the heap's room for which one list may start without queueing, on a route with slots.
	// Most of these lists are short lookups, for which the queue would cost time.
	roomPerLookup = 2 << 20
)

// listStarts limits the lists that have neither sent anything nor asked for a slot yet. Such a list fills its buffer
// and reads its first records before it meets the heap's gate. Without the limit, a crowd of lists would share the
// processors, and all would hold that memory at once. listStarts is safe for concurrent use.
type listStarts struct {
	queue *slots.Slots
	// lookups counts the lists that have skipped the queue, up to maxLookups. endLookup subtracts one.
	lookups    atomic.Int64
	maxLookups int64
	endLookup  func()
}

func newListStarts(room int64) *listStarts {
	perAccount := int(max(room/roomPerStart, 2))
	s := &listStarts{queue: slots.New(perAccount, startingAccounts*perAccount), maxLookups: room / roomPerLookup}
	s.endLookup = func() { s.lookups.Add(-1) }
	return s
}

// awaitStart waits until the query's list may start. It refuses none, because the lists ahead wait for no client, slot
// or gate: they call endStart first. If the client leaves, awaitStart sets v.err.
func (v *QueryView) awaitStart() {
	req := v.req
	if req == nil || req.skipsGate() {
		return
	}
	if v.long != nil { // its slot bounds it, and it holds a turn for which the lists ahead may be waiting
		return
	}

	starts := req.Node.listStarts
	if req.Route.MayBeLong && countUpTo(&starts.lookups, starts.maxLookups) {
		v.freeStart = &starts.endLookup
		return
	}

	began := time.Now()
	free, err := starts.queue.Take(v.ctx, req.Issuer())
	v.extendDeadline(time.Since(began))
	if err != nil {
		v.err = v.ctx.Err()
		return
	}
	v.freeStart = &free
}

func (v *QueryView) endStart() {
	if v.freeStart != nil {
		(*v.freeStart)()
		v.freeStart = nil
	}
}
