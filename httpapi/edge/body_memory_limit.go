package edge

import (
	"io"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// pendingWrites counts the requests whose bodies are being read or decoded and will become
// commands, and the bytes that they hold.
type pendingWrites struct{ requests, bytes atomic.Int64 }

// admitBody counts a write as pending before its body is read. It refuses the write while the queue of
// commands is full: under overload, decoding bodies that will be refused would take CPU time from the
// accepted requests.
func (req *Request) admitBody() error {
	if r := req.Route; r == nil || r.Reads() || r.Access == AccessPublic {
		return nil
	}
	pending := &req.Shared.pending
	if err := req.Shared.proposer.Admit(req.Issuer(), int(pending.requests.Load()), int(pending.bytes.Load())); err != nil {
		return err
	}
	req.body.pending = true
	pending.requests.Add(1)
	return nil
}

// endPending stops counting the request among the writes whose bodies are being read or decoded (Shared.pending).
// Call it once the body has become a command, or never will.
func (req *Request) endPending() {
	if held := &req.body; held.pending {
		held.pending = false
		req.Shared.pending.requests.Add(-1)
		req.Shared.pending.bytes.Add(-held.bytes)
	}
}

// bodyBudget bounds the total bytes of all request bodies in memory.
type bodyBudget struct {
	limit int64
	used  atomic.Int64
}

// reserveBytes reserves n bytes. It reserves nothing and returns false if that would exceed the limit.
func (b *bodyBudget) reserveBytes(n int64) bool {
	if b.used.Add(n) > b.limit {
		b.used.Add(-n)
		return false
	}
	return true
}

func (b *bodyBudget) releaseBytes(n int64) { b.used.Add(-n) }

// heldBody records what a request's body counts against the limits on memory and on concurrent writes, so that it
// can be released later.
type heldBody struct {
	bytes   int64
	pending bool     // set while the request counts as a write whose body is still being read or decoded
	shared  int64    // bytes counted against the client's limits on memory for request bodies
	shares  []string // the account and source address whose memory limits the body counts against

	freeDecoding func() // releases the request's part of Shared.decoding, or is nil
	endWork      func() // tells the heap's gate that a large body is gone, or is nil

	permits    int    // number of the account's write permits that the request holds
	freePermit func() // releases this request's share of the account's limit on concurrent writes
	// deadline is the time at which a write that waits for its account's rate limit is refused. It is zero until
	// the first wait.
	deadline time.Time
}

// growBody copies body into a buffer of the given capacity. It fails if the additional bytes exceed the node's or
// the client's limit on body memory.
func (req *Request) growBody(body []byte, size int64) ([]byte, error) {
	if err := req.chargeOrRelease(size - int64(cap(body))); err != nil {
		return nil, err
	}
	return append(make([]byte, 0, size), body...), nil
}

// chargeOrRelease counts additional bytes of the body, or else releases all of its bytes in the same step. So two large
// bodies cannot refuse each other, and one of them is always read to its end.
func (req *Request) chargeOrRelease(more int64) error {
	if req.body.bytes+more > firstBuffer {
		req.Shared.growing.Lock()
		defer req.Shared.growing.Unlock()
	}
	err := req.chargeBodyBytes(more)
	if err != nil {
		req.ReleaseBody()
	}
	return err
}

// chargeBodyBytes counts additional bytes of the body against the node's and the client's limits on body memory.
func (req *Request) chargeBodyBytes(more int64) error {
	held := &req.body
	if !req.Shared.bodies.reserveBytes(more) {
		return OverLimit(limitBodies, 0,
			"too many request bodies in flight (limit %d bytes); try again later (--max-bodies-in-flight)", req.Shared.bodies.limit)
	}
	held.bytes += more
	req.noteLargeBody()
	// Add to the node's count of pending body bytes before the per-client check below can fail. endPending later
	// subtracts all of held.bytes from that count, even after a failure.
	if held.pending {
		req.Shared.pending.bytes.Add(more)
	}
	return req.chargeBodyShares(held.bytes - firstBuffer)
}

// chargeBodyShares raises the bytes that the body counts against the per-client memory limits to size. It returns a
// LimitError if that exceeds a limit. Callers leave the body's initial buffer (firstBuffer bytes) out of size,
// because most bodies are small and cost no more memory than their connection.
func (req *Request) chargeBodyShares(size int64) error {
	held := &req.body
	if size <= held.shared {
		return nil
	}
	if held.shares == nil {
		held.shares = req.bodyClients()
	}
	more := size - held.shared
	for i, client := range held.shares {
		if req.Shared.bodyShares.Take(client, more) {
			continue
		}
		for _, charged := range held.shares[:i] {
			req.Shared.bodyShares.Release(charged, more)
		}
		return OverShare(limitBodyShare, 0,
			"too many request bodies of one client in flight (limit %d bytes); try again later (half of --max-bodies-in-flight)", req.Shared.bodyShares.Most)
	}
	held.shared = size
	return nil
}

// bodyClients returns the keys of the per-client memory limits that a body counts against: the account, if the
// request has one, and the source address, unless it is a trusted proxy.
func (req *Request) bodyClients() (clients []string) {
	if account := req.Issuer(); account != "" {
		clients = append(clients, "account "+account)
	}
	if !req.Shared.Trusts(req.sourceAddress()) {
		clients = append(clients, "source "+req.ClientNetwork())
	}
	return clients
}

// chargeCommandBytes counts a command that is much larger than its request body against the limits on body memory,
// before the command is encoded. That happens when a command repeats one string of the body for each item.
func (req *Request) chargeCommandBytes(size int64) error {
	if size <= 2*req.body.bytes+firstBuffer {
		return nil
	}
	if most := req.Limits().Body; size > most {
		return command.Errorf(command.CodeTooManyItems, "the request expands to %d bytes, and the limit is %d (--max-body): send it in parts", size, most)
	}
	return req.chargeBodyBytes(size - req.body.bytes)
}

// CountedBody returns the body for a handler outside the API, such as the console. Bytes read from it
// count against the same limits as API bodies, until ReleaseBody. Beyond a limit, reading returns a
// LimitError.
func (req *Request) CountedBody() io.ReadCloser { return &countedBody{req.Request.Body, req} }

type countedBody struct {
	io.ReadCloser
	req *Request
}

// formCopies is the factor by which an HTML form posted to the web console counts against the limits on body memory.
// The form is in memory three times: as received, decoded, and in the request to the API.
const formCopies = 3

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if refusal := b.req.chargeBodyBytes(int64(n) * formCopies); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// largeBody is the size from which a buffer grows by a quarter instead of doubling, so that the memory
// charged stays close to the bytes received.
const largeBody = 4 << 20

// nextBufferSize returns the capacity to which a full body buffer grows.
func nextBufferSize(size int64) int64 {
	if size >= largeBody {
		return size + size/4
	}
	return size * 2
}

// ReleaseBody releases the request's share of the limits on body memory and on its account's concurrent writes. It
// is safe to call it more than once.
func (req *Request) ReleaseBody() {
	req.endPending()
	held := &req.body
	req.Shared.bodies.releaseBytes(held.bytes)
	held.bytes = 0
	for _, client := range held.shares {
		req.Shared.bodyShares.Release(client, held.shared)
	}
	held.shared = 0
	req.endLargeBody()
	req.endDecoding()
	req.releaseWritePermits()
}
