package edge

import (
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/slots"
)

const (
	// roomPerPermit is the part of the heap's room for which an account has one permit.
	roomPerPermit = 16 << 20
	// busyAccounts is the number of accounts that can use all their permits at once.
	busyAccounts = 4
	// roomPerBriefPermit is the part of the heap's room for which one brief read may skip the queue. Most of them are
	// lookups, for which the queue would cost time.
	roomPerBriefPermit = 2 << 20
)

// viewPermits limits the requests that compute on a view, and have not waited for anything since they opened it. Such a
// request decodes its first records and builds its response before it meets the heap's gate. Without the limit, a crowd
// would share the processors, and all would hold that memory at once. viewPermits is safe for concurrent use.
type viewPermits struct {
	queue *slots.Slots
	// skipped counts the requests that have skipped the queue, up to maxSkipped. endSkip subtracts one.
	skipped    atomic.Int64
	maxSkipped int64
	endSkip    func()
}

func newViewPermits(room int64) *viewPermits {
	perAccount := int(max(room/roomPerPermit, 2))
	t := &viewPermits{queue: slots.New(perAccount, busyAccounts*perAccount), maxSkipped: room / roomPerBriefPermit}
	t.endSkip = func() { t.skipped.Add(-1) }
	return t
}

// heldViews is a request's share of viewPermits.
type heldViews struct {
	// open counts the request's open views.
	open int
	// freePermit is nil unless the request has a permit.
	freePermit func()
	// abandoned is the error with which a wait for a permit has ended. The request then proposes nothing, because its
	// handler may have taken the failed check for a "no".
	abandoned error
}

// viewUse says what a request does with a view.
type viewUse uint8

const (
	// anyWork is any work on the part of the catalogue that the account may see.
	anyWork viewUse = 0
	// brief work reads a few small records, or takes a slot as soon as it reads more. It may skip the queue.
	brief viewUse = 1 << iota
	// unconfined work is the node's own, and also sees the records that are hidden from a confined account.
	unconfined
)

// openView waits for the request's permit, and opens the catalogue. It is the only way from a request to a view, and the
// caller must call closeView. A confined account's grants come from the same state as the data.
func (req *Request) openView(use viewUse) (state.View, error) {
	// A further view never waits: the request may hold a slot that the requests ahead of it need.
	if req.views.open == 0 {
		if err := req.awaitViewPermit(use); err != nil {
			return nil, err
		}
	}

	v, err := req.Shared.reader.View()
	if err != nil {
		req.ReleaseViewPermit()
		return nil, err
	}
	req.views.open++
	if !req.Confined || use&unconfined != 0 {
		return v, nil
	}

	access, err := confine.AccessOf(v, req.Issuer())
	if err != nil {
		req.closeView(v)
		return nil, err
	}
	return &confinedView{confine.View{Store: v, Access: access}, v}, nil
}

// closeView closes a view from openView. The permit ends with the request's last view, so a handler that waits between two
// views never holds it.
func (req *Request) closeView(v state.View) {
	req.views.open--
	if req.views.open == 0 {
		req.ReleaseViewPermit()
	}
	v.Close()
}

// readView calls read with a view from openView.
func readView[T any](req *Request, use viewUse, read func(kv.View) (T, error)) (value T, err error) {
	v, err := req.openView(use)
	if err != nil {
		return value, err
	}
	defer req.closeView(v)
	return read(v)
}

// awaitViewPermit waits for the request's permit. It refuses none, because the requests ahead only compute: they call
// ReleaseViewPermit before any wait. It fails only if the client leaves during the wait.
func (req *Request) awaitViewPermit(use viewUse) error {
	if req.needsNoViewPermit() {
		return nil
	}

	permits, held := req.Shared.viewPermits, &req.views
	if use&brief != 0 && countUpTo(&permits.skipped, permits.maxSkipped) {
		held.freePermit = permits.endSkip
		return nil
	}

	// Take would refuse a free permit to a client that has closed only its sending side, and still reads.
	held.freePermit = permits.queue.TryTake(req.Issuer())
	if held.freePermit != nil {
		return nil
	}

	if use&brief == 0 { // a write that waits for its own account must not make the node seem overloaded
		req.endPending()
	}
	free, err := permits.queue.Take(req.Context(), req.Issuer())
	if err != nil {
		held.abandoned = req.Context().Err()
		return held.abandoned
	}
	held.freePermit = free
	return nil
}

// needsNoViewPermit reports whether the request is a probe, a login, or for diagnosis. These read a few records, and
// operators need them most during an overload.
func (req *Request) needsNoViewPermit() bool {
	r := req.Route
	return r != nil && (r.Access == AccessPublic || r.Freshness == FreshNever || r.Freshness == FreshIfPossible)
}

// ReleaseViewPermit gives the request's permit back, if it has one. Its views stay open. A handler must call it before it waits
// for anything while a view is open, because other requests queue for that permit. The methods of Request call it
// themselves.
func (req *Request) ReleaseViewPermit() {
	if free := req.views.freePermit; free != nil {
		req.views.freePermit = nil
		free()
	}
}
