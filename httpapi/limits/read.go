package limits

import "time"

// The bytes of a turn.
const (
	// LongTurn is for a read that takes a slot as soon as it has read or written much. It covers the first records and
	// the first buffer.
	LongTurn = 256 << 10
	// AnyTurn is for any other work on a view, which may decode its records into much larger values.
	AnyTurn = 2 << 20
	// pausedTurn is what a request keeps while it waits: its buffer, and its place in the records.
	pausedTurn = 128 << 10
)

// Read describes the memory that a read needs.
type Read struct {
	// Turn is LongTurn or AnyTurn.
	Turn int64
	// Decoded is the size of the decoded body.
	Decoded int64
	// PageLines is the number of lines of the page, or 0 for a response that is streamed.
	PageLines int
}

// heldRead is what a read counts against the limits.
type heldRead struct {
	turn Hold
	// page has a hold for each class from which the page has memory. pageBytes is their sum.
	page      []Hold
	pageBytes int64
	classes   []*pageClass // the page's own class, and the larger ones
}

// AdmitRead waits until a request may decode its body, read records and build its response. Meanwhile, it holds only what
// it arrived with. A request that has its turn never waits again, because the requests behind it may need its slot.
func (t *Ticket) AdmitRead(r Read) (err error) {
	if t.HasTurn() {
		return nil
	}
	t.EndPending() // a write that waits for its own account must not make the node seem overloaded
	g, account := t.Gate, t.Request.Issuer()
	largest := g.Turns.Total / 3 // what one crowd leaves free

	// 1. A body that no turn fits waits for the rest of its memory among the decoded bodies of writes.
	if excess := r.Decoded - largest; excess > 0 && t.write.decoded.units == 0 {
		if t.write.decoded, err = t.take(&g.Decoded, account+" reads", min(excess, g.Decoded.Total/8*7), patience); err != nil {
			return g.decodingRefusal(err)
		}
	}

	// 2. A page waits among the pages of its size.
	if r.PageLines > 0 {
		if err := t.reservePage(r.PageLines); err != nil {
			return pageRefusal(err)
		}
	}

	// 3. Every read waits for its turn.
	queue, most := r.queue()
	t.read.turn, err = t.take(&g.Turns, account+queue, min(r.Turn+r.Decoded+t.read.pageBytes, largest), most)
	return pageRefusal(err)
}

// queue returns the account's queue for the read, and the longest wait or 0. Small lookups never wait behind larger reads.
func (r Read) queue() (suffix string, most time.Duration) {
	switch {
	case r.PageLines > 0:
		return " pages", patience
	case r.Turn+r.Decoded > 2*LongTurn:
		return " large", 0
	}
	return "", 0
}

// HasTurn reports whether AdmitRead has admitted the request.
func (t *Ticket) HasTurn() bool { return t.read.turn.units > 0 }

// Pause returns the part of the turn that only a computing request needs. Call it before a request with a view waits for
// anything else, with the size of the response that it keeps meanwhile. A paused request still counts, so a crowd of them
// makes further reads of their account wait.
func (t *Ticket) Pause(response int) {
	names := 2 * t.BodyBytes() // the query keeps the names of its body
	t.read.turn.ShrinkTo(pausedTurn + names + max(int64(response), t.read.pageBytes))
}

// EndTurn releases the turn.
func (t *Ticket) EndTurn() { t.read.turn.Release() }

// HoldArchive charges an archive for a bug report while it is sent. Such a request takes no turn, and never waits.
func (g *Gate) HoldArchive(bytes int) (Hold, error) {
	hold, err := g.Archives.TryTake("", min(int64(bytes), g.Archives.Total))
	return hold, arrivalRefusal(err)
}
