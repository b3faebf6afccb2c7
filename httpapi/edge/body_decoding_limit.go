package edge

import (
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/internal/slots"
)

// decodingUnit is the number of bytes for which a body takes one of decodingBudget.permits.
const decodingUnit = 1 << 10

// decodingBudget bounds the memory of decoded bodies. It is apart from the budget of the bytes received, because the
// bodies that wait to be decoded could otherwise leave no room to decode any of them.
type decodingBudget struct {
	bodyBudget
	// permits lets each account's reads, and its writes, use a quarter of the budget, or decode one body that needs more. units is its capacity.
	permits *slots.Slots
	units   int
}

func newDecodingBudget(limit int64) *decodingBudget {
	units := int(max(1, limit/4/decodingUnit))
	return &decodingBudget{limit: limit, permits: slots.New(units, 0), units: units}
}

// admitDecoding waits until a body that has been read may be decoded. It waits only for requests of its own account.
//
// The permit to decode comes before the permits of a write. A throttled write waits for all of those while it keeps its
// decoded body, so the other order could deadlock.
func (req *Request) admitDecoding(body []byte) error {
	size := rucio.DecodedSize(body)
	if size <= firstBuffer && len(body) < heavyBody {
		return nil
	}
	limited, err := req.isLimitedWrite()
	if err != nil {
		return err
	}
	if limited {
		// Stop counting this write towards the node's load while it waits for its account's earlier writes. Otherwise
		// the node would seem overloaded, and refuse other requests.
		req.endPending()
		req.shareDeadline() // counts from the first wait
	}
	if err := req.reserveDecoding(size); err != nil || !limited {
		return err
	}
	return req.awaitWritePermits(len(body))
}

// reserveDecoding waits for the account's permit, and then reserves size bytes for the decoded body. It returns a
// LimitError if other accounts leave too little.
func (req *Request) reserveDecoding(size int64) error {
	n, account, budget := req.Shared, req.Issuer(), req.Shared.decoding
	if !n.waits.Take(account, 1) {
		return OverShare(limitBodyShare, 0,
			"too many requests of account %s wait at this node; try again later (the limit is %d, half of --max-connections)", account, n.waits.Most)
	}
	queue := account
	if req.Route.Reads() { // a write keeps its permit while it is throttled, or waits for a leader
		queue += " reads"
	}
	freePermit, err := budget.permits.TakeMany(req.Context(), queue, min(int(size/decodingUnit), budget.units))
	n.waits.Release(account, 1)
	if err != nil {
		return err
	}
	// The largest body must fit, and leave room for small ones of other accounts.
	size = min(size, budget.limit/8*7)
	if !budget.reserveBytes(size) {
		freePermit()
		return OverLimit(limitBodies, 0, "too many request bodies are being decoded (limit %d bytes); try again later (--max-bodies-in-flight)", budget.limit)
	}
	req.body.freeDecoding = func() {
		budget.releaseBytes(size)
		freePermit()
	}
	return nil
}

// endDecoding drops the decoded body, and lets the account's next body be decoded. Call it before a long response,
// because the client may read slowly, or send another request before it reads on.
func (req *Request) endDecoding() {
	req.fields.Object = nil
	if held := &req.body; held.freeDecoding != nil {
		held.freeDecoding()
		held.freeDecoding = nil
	}
}
