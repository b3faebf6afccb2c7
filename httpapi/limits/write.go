package limits

import "time"

const (
	// freeDecoded is the size up to which a decoded body is part of its connection's memory.
	freeDecoded = 8 << 10
	// HeavyBody is the size from which a body counts as large.
	HeavyBody = 16 << 10
	// writePermits limits an account's concurrent writes. A large write takes one per bytesPerWritePermit of its body, or
	// at most all. A write of a throttled account takes all, so it runs alone.
	writePermits, bytesPerWritePermit = 64, 64 << 10
)

// Write describes the body of a write.
type Write struct {
	Received, Decoded int64
	// HasRate is set if share/work applies to the account. It matters only if the write IsLarge.
	HasRate bool
}

// IsLarge reports whether the write waits behind the large writes of its account.
func (w Write) IsLarge() bool { return w.Decoded > FirstBuffer || w.Received >= HeavyBody }

// heldWrite is what a write counts against the limits.
type heldWrite struct {
	isPending                  bool
	decoding, decoded, permits Hold
	// deadline is the time at which a throttled write stops waiting if other accounts write too. It is zero until the first
	// wait.
	deadline time.Time
}

// BeginWrite counts a write as pending before its body is read. It refuses the write while the queue of commands is full,
// because decoding it would take the processors from the accepted requests.
func (t *Ticket) BeginWrite() error {
	g := t.Gate
	if err := g.AdmitCommand(t.Request.Issuer(), int(g.PendingWrites.Load()), int(g.PendingBytes.Load())); err != nil {
		return err
	}

	t.write.isPending = true
	g.PendingWrites.Add(1)
	return nil
}

// AdmitWrite waits until a write may decode its body. A large write waits only for those of its own account.
func (t *Ticket) AdmitWrite(w Write) (err error) {
	g, held, account := t.Gate, &t.write, t.Request.Issuer()
	if !w.IsLarge() {
		return t.admitSmallWrite(w)
	}
	if w.HasRate {
		t.EndPending() // or the node would seem overloaded while the write waits for its own account
		t.deadline()
	}

	// 1. It takes a place among the waiting requests of its account.
	place, err := g.Waits.TryTake(account, 1)
	if err != nil {
		return g.tooManyWaits(limitBodyShare, "requests of account %s wait at this node", account)
	}

	// 2. It waits until the account's decoded bodies leave room for it, or until it is the only one.
	held.decoding, err = t.take(&g.Decodings, account, min(w.Decoded, g.Decodings.Share), 0)
	place.Release()
	if err != nil {
		return err
	}

	// 3. It takes the memory. The largest body must fit, and leave room for small ones of other accounts.
	held.decoded, err = g.Decoded.TryTake(account, min(w.Decoded, g.Decoded.Total/8*7))
	if err != nil {
		return g.decodingRefusal(err)
	}

	// 4. It waits for its permits, or many large writes would fill the log before the first has counted against the rate.
	if !w.HasRate || w.Received < HeavyBody {
		return nil
	}
	return t.takePermits(min((w.Received+bytesPerWritePermit-1)/bytesPerWritePermit, writePermits))
}

// admitSmallWrite makes a crowd of small writes wait for the memory of their decoded bodies.
func (t *Ticket) admitSmallWrite(w Write) (err error) {
	g, held, client := t.Gate, &t.write, t.Request.Issuer()+" small"
	if w.Decoded <= freeDecoded {
		return nil
	}

	held.decoding, err = t.take(&g.Decodings, client, min(w.Decoded, g.Decodings.Share), patience)
	if err == nil {
		held.decoded, err = t.take(&g.Decoded, client, min(w.Decoded, g.Decoded.Total), patience)
	}
	return g.decodingRefusal(err)
}

func (g *Gate) decodingRefusal(cause error) error {
	return refuse(cause, limitBodies, limitBodyShare, 0,
		"too many request bodies are being decoded (limit %d bytes); try again later (--max-bodies-in-flight, within the memory limit)", g.Decoded.Total)
}

func (g *Gate) tooManyWaits(by Limit, format string, args ...any) error {
	return OverShare(by, 0, "too many "+format+"; try again later (the limit is %d, half of --max-connections)", append(args, g.Waits.Share)...)
}

// IsPending reports whether the request counts as a write whose body is being read or decoded.
func (t *Ticket) IsPending() bool { return t.write.isPending }

// EndPending ends that count. Call it once the body has become a command, or never will.
func (t *Ticket) EndPending() {
	if t.write.isPending {
		t.write.isPending = false
		t.Gate.PendingWrites.Add(-1)
		t.Gate.PendingBytes.Add(-t.BodyBytes())
	}
}

// EndDecoding lets the account's next body be decoded.
func (t *Ticket) EndDecoding() {
	t.write.decoded.Release()
	t.write.decoding.Release()
}

// EndWrite lets the account's next write begin. Call it before the response, because the client may read slowly.
func (t *Ticket) EndWrite() { t.write.permits.Release() }
