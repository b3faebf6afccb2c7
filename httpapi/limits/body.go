package limits

const (
	// FirstBuffer is the most memory that a body gets before its first byte arrives. That much does not count against a
	// client's share of --max-bodies-in-flight, so that small bodies pass beside the client's large ones.
	FirstBuffer = 64 << 10
	// weightyBody is the size from which the heap's gate learns of a body.
	weightyBody = 256 << 10
)

// heldBody is what a request's body counts against the limits.
type heldBody struct {
	all    Hold
	shares []Hold
	// endWork tells the heap's gate that a large body is gone, or is nil.
	endWork func()
}

// BodyBytes returns the bytes that are charged for the request's body.
func (t *Ticket) BodyBytes() int64 { return t.body.all.units }

// ChargeBody raises the charge for the request's body to so many bytes. It never waits, because bodies that wait while
// they grow could block each other. A refusal releases the body in the same step, so that two large bodies cannot refuse
// each other.
func (t *Ticket) ChargeBody(bytes int64) error {
	if bytes > FirstBuffer {
		t.Gate.growing.Lock()
		defer t.Gate.growing.Unlock()
	}

	if err := t.chargeBody(bytes); err != nil {
		t.ReleaseBody()
		return err
	}
	if bytes >= weightyBody && t.body.endWork == nil {
		t.body.endWork = t.Gate.Heap.Work(int(bytes))
	}
	return nil
}

func (t *Ticket) chargeBody(bytes int64) error {
	g, held, before := t.Gate, &t.body, t.BodyBytes()

	held.all.pool = &g.Bodies
	if held.all.TryGrowTo(bytes) != nil {
		return OverLimit(limitBodies, 0, "too many request bodies in flight (limit %d bytes); try again later (--max-bodies-in-flight)", g.Bodies.Total)
	}
	if t.write.isPending {
		g.PendingBytes.Add(t.BodyBytes() - before)
	}

	if bytes > FirstBuffer && held.shares == nil {
		for _, client := range t.Request.BodyClients() {
			held.shares = append(held.shares, Hold{pool: &g.BodyShares, client: client})
		}
	}
	for i := range held.shares {
		if held.shares[i].TryGrowTo(bytes-FirstBuffer) != nil {
			return OverShare(limitBodyShare, 0,
				"too many request bodies of one client in flight (limit %d bytes); try again later (half of --max-bodies-in-flight)", g.BodyShares.Share)
		}
	}

	if t.arrival.pool == nil { // the request was too small for Enter
		t.arrival = Hold{pool: &g.Arrivals, client: t.Request.Issuer()}
	}
	return arrivalRefusal(t.arrival.TryGrowTo(t.headBytes + bytes))
}

// ReleaseBody releases the body, its decoded form and the permits of its write. It is safe to call it more than once.
func (t *Ticket) ReleaseBody() {
	t.EndPending()
	t.body.all.Release()
	for i := range t.body.shares {
		t.body.shares[i].Release()
	}
	t.arrival.ShrinkTo(t.headBytes)

	t.EndLargeBody()
	t.EndDecoding()
	t.EndWrite()
}

// EndLargeBody ends the request's work at the heap's gate. Call it when that gate begins to know the request as a read.
func (t *Ticket) EndLargeBody() {
	if t.body.endWork != nil {
		t.body.endWork()
		t.body.endWork = nil
	}
}
