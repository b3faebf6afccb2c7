package limits

import (
	"context"
	"errors"
	"net"
	"time"
)

// Request is what a Ticket needs to know of its request.
type Request interface {
	// Context ends when the client leaves.
	Context() context.Context
	// Issuer returns the request's account, or "".
	Issuer() string
	// BodyClients returns the clients against whose shares a large body counts.
	BodyClients() []string
}

// Ticket has the holds of one request. Set Gate and Request, and call Leave when the request ends. Only the request's
// goroutine may use it.
type Ticket struct {
	Gate    *Gate
	Request Request

	// arrival has headBytes for the stream and the header, and the rest for the body.
	arrival   Hold
	headBytes int64

	body  heldBody
	read  heldRead
	write heldWrite
}

// Enter charges what a request holds from its arrival on: so many bytes for its stream and header, and so many for the
// part of its body that the server takes in by itself. It never waits, because the request holds that memory already.
func (t *Ticket) Enter(conn net.Conn, client string, head, body int64) (err error) {
	if secure, ok := conn.(*secureConn); ok {
		secure.client.Store(new(client))
	}

	t.headBytes = head
	t.arrival, err = t.Gate.Arrivals.TryTake(client, head+body)
	return arrivalRefusal(err)
}

// HoldRefusal charges a stream of HTTP/2 that Enter has refused, until its client has taken the response. If even that
// fails, reset the stream.
func (t *Ticket) HoldRefusal(client string, head int64) (err error) {
	t.arrival, err = t.Gate.Refused.TryTake(client, head)
	return err
}

func arrivalRefusal(cause error) error {
	return refuse(cause, limitMemory, limitMemoryShare, 0,
		"the requests in progress fill the memory that the node has for them; try again later, or send fewer at once")
}

// Leave releases all holds. It is safe to call it more than once.
func (t *Ticket) Leave() {
	t.ReleaseBody()
	t.read.turn.Release()
	t.ShrinkPage(0)
	t.arrival.Release()
}

// take waits for units of a pool, for at most the given time unless that is 0. If the client leaves, it returns the error of
// its context.
func (t *Ticket) take(p *Pool, client string, units int64, most time.Duration) (Hold, error) {
	ctx := t.Request.Context()
	if most > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, most)
		defer cancel()
	}

	hold, err := p.Take(ctx, client, units)
	if left := t.Request.Context().Err(); err != nil && left != nil {
		return hold, left
	}
	return hold, err
}

// refuse returns the refusal for ErrFull or ErrShare, and any other cause unchanged.
func refuse(cause error, full, share Limit, after time.Duration, format string, args ...any) error {
	switch {
	case errors.Is(cause, ErrFull):
		return OverLimit(full, after, format, args...)
	case errors.Is(cause, ErrShare):
		return OverShare(share, after, format, args...)
	}
	return cause
}
