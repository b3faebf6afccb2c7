package limits

import (
	"errors"
	"sync"
	"time"
)

const (
	// minResponseRate is the minimum rate, in bytes per second averaged over Config.Stall, at which a client must read a
	// long response. It is enforced only while other reads lack a turn or a slot.
	minResponseRate = 16 << 10
	// maxRetryAfter caps the header Retry-After of a read without a slot. The header is the average duration of long reads.
	maxRetryAfter = 30 * time.Second
	// pauseBeforeSlice is the time for which a long read sleeps before it computes, if its account is paused for writes
	// that were slow to apply. The sleep leaves the processor to the state machine.
	pauseBeforeSlice = 2 * time.Millisecond
)

// slotUse is the recent history of the slots. Its maps are by account, and the key "" is for the whole node.
type slotUse struct {
	mu           sync.Mutex
	meanDuration time.Duration
	// changed is the time at which a slot was last taken or freed, and lacked that of the last refusal.
	changed, lacked map[string]time.Time
}

// LongRead is a read that scans or sends much data. It has a slot until it ends. It computes only while it has a
// processor, which it yields after a few records, and when it waits for its client.
type LongRead struct {
	ticket                   *Ticket
	slot, working, processor Hold
	begun                    time.Time

	sent    int           // bytes sent since the last check of the client's speed
	sending time.Duration // time spent sending since then
}

// BeginLongRead waits for a slot. A crowd waits while the slots turn over. But if slow clients hold them, a wait would only
// keep the account's short reads from their turns, so the read is refused after Config.Refusal.
func (t *Ticket) BeginLongRead() (*LongRead, error) {
	g, account, began := t.Gate, t.Request.Issuer(), time.Now()
	t.Pause(0)

	slot, err := g.Slots.TryTake(account, 1)
	for errors.Is(err, ErrShare) || errors.Is(err, ErrFull) {
		holder := ""
		if errors.Is(err, ErrShare) {
			holder = account
		}
		if time.Since(began) >= patience || g.areSlotsStuck(holder) {
			return nil, g.refuseSlot(err, holder)
		}
		slot, err = t.take(&g.Slots, account, 1, g.Refusal)
	}
	if err != nil {
		return nil, err
	}

	g.slotUse.noteChange(account, 0)
	return &LongRead{ticket: t, slot: slot, working: Hold{pool: &g.working, client: account}, begun: time.Now()}, nil
}

// areSlotsStuck reports whether the long reads of an account, or all for "", only wait for their clients.
func (g *Gate) areSlotsStuck(holder string) bool {
	working := g.working.Held(holder)
	if holder == "" {
		working = g.working.Used()
	}
	if working > 0 {
		return false
	}

	g.slotUse.mu.Lock()
	defer g.slotUse.mu.Unlock()
	changed, isKnown := g.slotUse.changed[holder]
	return isKnown && time.Since(changed) >= g.Refusal
}

// refuseSlot returns the refusal, and makes the holder's slow clients lose their slots.
func (g *Gate) refuseSlot(cause error, holder string) error {
	g.slotUse.mu.Lock()
	defer g.slotUse.mu.Unlock()
	g.slotUse.lacked[holder] = time.Now()

	return refuse(cause, LongReads, limitLongShare, min(g.slotUse.meanDuration, maxRetryAfter),
		"too many long lists and searches at a time; try again later, or read them in pages "+
			"(--max-long-reads is %d, and one account may have half of them)", g.Slots.Total)
}

// noteChange records that an account has taken a slot, or has freed one after the given time.
func (u *slotUse) noteChange(account string, heldFor time.Duration) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	u.changed[account], u.changed[""] = now, now
	if heldFor > 0 {
		u.meanDuration += (heldFor - u.meanDuration) / 8
	}
}

// Compute yields the processor to other long reads, and waits until this read may run again.
func (r *LongRead) Compute() (err error) {
	g, account := r.ticket.Gate, r.slot.client
	r.Yield()
	if time.Until(g.Pace.PausedUntil(account)) > 0 {
		time.Sleep(pauseBeforeSlice)
	}

	r.processor, err = r.ticket.take(&g.Processors, account, 1, 0)
	return err
}

// Yield releases the processor before the read waits for the node.
func (r *LongRead) Yield() {
	_ = r.working.TryGrowTo(1) // the pool has no limit
	r.processor.Release()
}

// Rest releases the processor before the read waits for its client.
func (r *LongRead) Rest() {
	r.processor.Release()
	r.working.Release()
}

// KeepsUp records that sending some bytes took the given time. It returns false if the client reads too slowly while other
// reads wait for a turn, or are refused for lack of a slot.
func (r *LongRead) KeepsUp(bytes int, took time.Duration) bool {
	g := r.ticket.Gate
	r.sent += bytes
	r.sending += took
	if r.sending < g.Stall {
		return true
	}

	isSlow := float64(r.sent) < minResponseRate*r.sending.Seconds()
	r.sent, r.sending = 0, 0
	if isSlow && g.Turns.hasWaiters() {
		return false
	}

	g.slotUse.mu.Lock()
	defer g.slotUse.mu.Unlock()
	return !isSlow || min(time.Since(g.slotUse.lacked[""]), time.Since(g.slotUse.lacked[r.slot.client])) > g.Stall
}

// End frees the slot.
func (r *LongRead) End() {
	r.Rest()
	r.ticket.Gate.slotUse.noteChange(r.slot.client, time.Since(r.begun))
	r.slot.Release()
}
