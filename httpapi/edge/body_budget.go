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

// admitBody begins to count the memory of a request's body. It is where a write is refused while
// the queue of commands is full: under overload, reading and decoding bodies for nothing would take
// the processor from the requests that are served.
func (req *Request) admitBody() error {
	if r := req.Route; r == nil || r.Reads() || r.Access == AccessPublic {
		return nil
	}
	pending := &req.Node.pending
	if err := req.Node.proposer.Admit(req.Issuer(), int(pending.requests.Load()), int(pending.bytes.Load())); err != nil {
		return err
	}
	req.body.pending = true
	pending.requests.Add(1)
	return nil
}

// arrived ends the time in which a body is still to become a command: it has become one, or it
// never will.
func (req *Request) arrived() {
	if held := &req.body; held.pending {
		held.pending = false
		req.Node.pending.requests.Add(-1)
		req.Node.pending.bytes.Add(-held.bytes)
	}
}

// budget bounds the bytes of all bodies that are held at one time.
type budget struct {
	limit int64
	used  atomic.Int64
}

// take reserves n bytes, or nothing where there is no room.
func (b *budget) take(n int64) bool {
	if b.used.Add(n) > b.limit {
		b.used.Add(-n)
		return false
	}
	return true
}

func (b *budget) release(n int64) { b.used.Add(-n) }

// heldBody is the memory that a request's body takes.
type heldBody struct {
	bytes   int64
	pending bool     // counted by Node.pending
	shared  int64    // bytes that count for the shares of clients
	shares  []string // that they count for

	freeTurn func()    // nil unless the write has a turn of its account
	deadline time.Time // see shareDeadline; zero before the first wait
}

// growBody moves what was read into a larger buffer, within the budget and the shares of the
// client.
func (req *Request) growBody(body []byte, size int64) ([]byte, error) {
	if err := req.holdBody(size - int64(cap(body))); err != nil {
		return nil, err
	}
	return append(make([]byte, 0, size), body...), nil
}

// holdBody counts more bytes of the body.
func (req *Request) holdBody(more int64) error {
	held := &req.body
	if !req.Node.bodies.take(more) {
		return OverLimit(limitBodies, 0,
			"too many request bodies in flight (limit %d bytes); try again later (--max-bodies-in-flight)", req.Node.bodies.limit)
	}
	held.bytes += more
	if held.pending { // before anything can refuse: arrived takes off all that is held
		req.Node.pending.bytes.Add(more)
	}
	return req.shareBody(held.bytes - firstBuffer)
}

// shareBody charges the client for all but the beginning of a body: most bodies are small and cost
// as little as a connection.
func (req *Request) shareBody(size int64) error {
	held := &req.body
	if size <= held.shared {
		return nil
	}
	if held.shares == nil {
		held.shares = req.bodyClients()
	}
	more := size - held.shared
	for i, client := range held.shares {
		if req.Node.bodyShares.Take(client, more) {
			continue
		}
		for _, charged := range held.shares[:i] {
			req.Node.bodyShares.Release(charged, more)
		}
		return OverLimit(limitBodyShare, 0,
			"too many request bodies of one client in flight (limit %d bytes); try again later (half of --max-bodies-in-flight)", req.Node.bodyShares.Most)
	}
	held.shared = size
	return nil
}

// bodyClients returns the clients that a body counts for: the account, on routes that have one, and
// the source, unless it is a shared proxy.
func (req *Request) bodyClients() (clients []string) {
	if account := req.Issuer(); account != "" {
		clients = append(clients, "account "+account)
	}
	if !req.Node.Trusts(req.source()) {
		clients = append(clients, "source "+req.ClientNetwork())
	}
	return clients
}

// holdCommand counts the memory of a command that is much larger than its body, before it is encoded. A command may repeat
// one text of the body for each item.
func (req *Request) holdCommand(size int64) error {
	if size <= 2*req.body.bytes+firstBuffer {
		return nil
	}
	if most := req.Limits().Body; size > most {
		return command.Errorf(command.CodeTooManyItems, "the request expands to %d bytes, and the limit is %d (--max-body): send it in parts", size, most)
	}
	return req.holdBody(size - req.body.bytes)
}

// CountedBody returns the body for a handler beside the API. Bytes read from it count against the same
// limits as API bodies, until ReleaseBody. Beyond a limit, reading returns a LimitError.
func (req *Request) CountedBody() io.ReadCloser { return &countedBody{req.Request.Body, req} }

type countedBody struct {
	io.ReadCloser
	req *Request
}

// formCopies is the number of copies of a form in memory: as received, decoded, and in the request to the API.
const formCopies = 3

func (b *countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if refusal := b.req.holdBody(int64(n) * formCopies); refusal != nil {
		return 0, refusal
	}
	return n, err
}

// largeBody is the size of a buffer from which it grows by a quarter instead of doubling, so that
// the memory charged is close to what has come.
const largeBody = 4 << 20

// grown returns the next size of a buffer.
func grown(size int64) int64 {
	if size >= largeBody {
		return size + size/4
	}
	return size * 2
}

// ReleaseBody gives back what the request's body holds; once it has, there is nothing more to give.
func (req *Request) ReleaseBody() {
	req.arrived()
	held := &req.body
	req.Node.bodies.release(held.bytes)
	held.bytes = 0
	for _, client := range held.shares {
		req.Node.bodyShares.Release(client, held.shared)
	}
	held.shared = 0
	req.endTurn()
}
