package edge

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// heldViews describes the views of a request.
type heldViews struct {
	// open counts the open views that need a turn.
	open int
	// keepsTurn is set if the request has decoded its body in its turn. It would otherwise wait for the next turn with that
	// memory.
	keepsTurn bool
	// abandoned is the error with which a wait for a turn has ended. The request then proposes nothing, because its handler
	// may have taken the failed check for a "no".
	abandoned error
}

// viewUse says what a request does with a view.
type viewUse uint8

const (
	// anyWork is any work on the part of the catalogue that the account may see.
	anyWork viewUse = 0
	// brief work reads a few small records, and so needs no turn.
	brief viewUse = 1 << iota
	// unconfined work is the node's own, and also sees the records that are hidden from a confined account.
	unconfined
)

// openView opens the catalogue. It is the only way from a request to a view. A confined account's grants come from the same
// state as the data.
func (req *Request) openView(use viewUse) (state.View, error) {
	v, err := req.Shared.reader.View()
	if err != nil || !req.Confined || use&unconfined != 0 {
		return v, err
	}

	access, err := confine.AccessOf(v, req.Issuer())
	if err != nil {
		v.Close()
		return nil, err
	}
	return &confinedView{confine.View{Store: v, Access: access}, v}, nil
}

// readView calls read with a view. Unless the work is brief, it waits for the request's turn first.
func (req *Request) readView[T any](use viewUse, read func(kv.View) (T, error)) (value T, err error) {
	if use&brief == 0 {
		if err := req.beginViewWork(limits.Read{Turn: limits.AnyTurn}); err != nil {
			return value, err
		}
		defer req.endViewWork()
	}

	v, err := req.openView(use)
	if err != nil {
		return value, err
	}
	defer v.Close()
	return read(v)
}

// routeRead returns the memory that the request needs for its route's response.
func (req *Request) routeRead() limits.Read {
	read := limits.Read{Turn: limits.AnyTurn}
	if req.Route.MayBeLong {
		read.Turn = limits.LongTurn
	}
	if req.Route.Reads() {
		read.PageLines = req.PageSize()
	}
	return read
}

// beginViewWork waits for the request's turn, unless it has one. The caller must call endViewWork.
func (req *Request) beginViewWork(read limits.Read) error {
	if req.views.open == 0 {
		if err := req.admitRead(read); err != nil {
			req.views.abandoned = err
			return err
		}
	}
	req.views.open++
	return nil
}

// endViewWork ends the turn with the request's last view, so a handler that waits between two views does not hold it.
func (req *Request) endViewWork() {
	req.views.open--
	if req.views.open == 0 && !req.views.keepsTurn {
		req.Ticket().EndTurn()
	}
}

// admitRead waits for the memory of a read. The wait does not count against the parameter page_time.
func (req *Request) admitRead(read limits.Read) error {
	// The response to a write that has taken effect, such as a mover's lease, must not wait behind reads.
	if req.committed || (req.Route != nil && req.Route.NeverQueues()) {
		return nil
	}

	if req.wanted == nil || req.wanted.until.IsZero() {
		return req.Ticket().AdmitRead(read)
	}

	began := time.Now()
	err := req.Ticket().AdmitRead(read)
	req.wanted.until = req.wanted.until.Add(time.Since(began))
	return err
}
