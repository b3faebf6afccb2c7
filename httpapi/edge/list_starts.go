package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/internal/limits/slots"
)

const (
	// roomPerStart is the part of the heap's room for which one account may start one list at a time.
	roomPerStart = 16 << 20
	// startingAccounts is the number of accounts that can use all their starts at once.
	startingAccounts = 4
)

// newListStarts returns the limit on lists that have not sent anything yet, for routes without slots of long reads.
// Such a list fills its buffer and reads its first records before it meets the heap's gate. Without the limit, a crowd
// of lists would share the processors, and all would hold that memory at once.
func newListStarts(room int64) *slots.Slots {
	perAccount := int(max(room/roomPerStart, 2))
	return slots.New(perAccount, startingAccounts*perAccount)
}

// awaitStart waits until the query's list may start. It refuses none, because the lists ahead wait for neither their
// clients nor the gate: endTurn frees their starts first. If the client leaves, awaitStart sets v.err.
func (v *QueryView) awaitStart() {
	req := v.req
	if req == nil || req.Route.MayBeLong || req.skipsGate() {
		return
	}

	began := time.Now()
	free, err := req.Node.listStarts.Take(v.ctx, req.Issuer())
	v.extendDeadline(time.Since(began))
	if err != nil {
		v.err = v.ctx.Err()
		return
	}
	v.freeStart = free
}

func (v *QueryView) endStart() {
	if v.freeStart != nil {
		v.freeStart()
		v.freeStart = nil
	}
}
