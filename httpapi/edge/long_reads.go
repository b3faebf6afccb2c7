package edge

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dapple-catalogue/dapple/internal/catalogue/share"
)

const (
	// minResponseRate is the minimum number of bytes per second that a client must read of a long response,
	// on average over Limits.Stall, if other reads lack a slot.
	minResponseRate = 16 << 10
	// maxRetryAfter caps Retry-After, because a slot may become free sooner than the average read takes.
	maxRetryAfter = 30 * time.Second
	// pausedTurn is the wait before each turn of an account that share.Pace has paused.
	pausedTurn = 2 * time.Millisecond
)

// longReads limits the reads that scan or send much data, so that they cannot monopolise the node. It
// is safe for concurrent use.
//
// A long read holds a slot until it ends, which bounds the total memory. It uses the CPU only during
// its turn, which ends after queryCheck reads of the store, or when the response waits for the client.
// One account holds at most half of the slots. Its reads queue behind each other before they compete
// with other accounts for a turn.
type longReads struct {
	readSlots
	limits *Limits
	pace   *share.Pace
	open   atomic.Int64 // number of reads that hold a slot

	mu           sync.Mutex
	accounts     map[string]*accountReads
	meanDuration time.Duration // moving average of the duration of reads
}

// accountReads are the long reads of one account.
type accountReads struct {
	readSlots
	count int // number of reads that hold or wait for a slot; guarded by longReads.mu
}

// readSlots holds the semaphores of long reads, for the whole node or for one account.
type readSlots struct {
	slots, turns *semaphore.Weighted
	lastRefusal  atomic.Int64 // when a read last found no slot, in nanoseconds since 1970
}

func (r *readSlots) initSlots(places int) {
	r.slots, r.turns = semaphore.NewWeighted(int64(places)), semaphore.NewWeighted(int64(turnsAtOnce()))
}

// turnsAtOnce returns how many long reads work at the same time. One processor is left for short
// requests, which would otherwise wait until the scheduler interrupts a long one.
func turnsAtOnce() int { return max(1, runtime.GOMAXPROCS(0)-1) }

func newLongReads(limits *Limits) *longReads {
	l := &longReads{limits: limits, accounts: map[string]*accountReads{}}
	l.initSlots(limits.LongReads)
	return l
}

// joinAccount counts one more read for an account, and returns the account's state.
func (l *longReads) joinAccount(account string) *accountReads {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.accounts[account]
	if own == nil {
		own = &accountReads{}
		own.initSlots(max(1, l.limits.LongReads/2))
		l.accounts[account] = own
	}
	own.count++
	return own
}

func (l *longReads) leaveAccount(account string, own *accountReads) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if own.count--; own.count == 0 {
		delete(l.accounts, account)
	}
}

// beginRead waits up to Limits.Refusal for a slot and a turn. If it gets none, it returns a LimitError.
func (l *longReads) beginRead(ctx context.Context, account string) (*longRead, error) {
	own := l.joinAccount(account)
	waiting, cancel := context.WithTimeout(ctx, l.limits.Refusal)
	defer cancel()
	if own.slots.Acquire(waiting, 1) != nil {
		l.leaveAccount(account, own)
		return nil, l.refuseRead(ctx, limitLongShare, &own.readSlots)
	}
	if l.slots.Acquire(waiting, 1) != nil {
		own.slots.Release(1)
		l.leaveAccount(account, own)
		return nil, l.refuseRead(ctx, limitLongReads, &l.readSlots)
	}
	l.open.Add(1)
	r := &longRead{all: l, own: own, account: account, begun: time.Now()}
	if r.awaitTurn(waiting) != nil {
		r.releaseSlot()
		return nil, l.refuseRead(ctx, limitLongReads, &l.readSlots)
	}
	return r, nil
}

// refuseRead returns a LimitError that asks the client to retry after the average duration of a read.
func (l *longReads) refuseRead(ctx context.Context, by Limit, full *readSlots) error {
	if err := ctx.Err(); err != nil {
		return err // the client has left
	}
	full.lastRefusal.Store(time.Now().UnixNano())
	l.mu.Lock()
	defer l.mu.Unlock()
	return OverLimit(by, min(l.meanDuration, maxRetryAfter), "too many long lists and searches at a time; try again later, or read them in pages "+
		"(--max-long-reads is %d, and one account may have half of them)", l.limits.LongReads)
}

// longRead is a read that holds a slot. Only one goroutine may use it.
type longRead struct {
	all     *longReads
	own     *accountReads
	account string
	begun   time.Time
	working bool

	sent    int           // bytes sent since the last check of the client's speed
	sending time.Duration // time spent sending these bytes
}

// awaitTurn ends the current turn, so that other reads can run, and waits for the next turn.
func (r *longRead) awaitTurn(ctx context.Context) error {
	r.endTurn()
	if err := r.own.turns.Acquire(ctx, 1); err != nil {
		return err
	}
	if time.Until(r.all.pace.PausedUntil(r.account)) > 0 {
		time.Sleep(pausedTurn) // leaves the processors to apply
	}
	if err := r.all.turns.Acquire(ctx, 1); err != nil {
		r.own.turns.Release(1)
		return err
	}
	r.working = true
	return nil
}

func (r *longRead) endTurn() {
	if r.working {
		r.working = false
		r.all.turns.Release(1)
		r.own.turns.Release(1)
	}
}

// keepsUp records that sending some bytes took the given time. It returns false if the client reads too
// slowly while other reads lack a slot.
func (r *longRead) keepsUp(bytes int, took time.Duration) bool {
	r.sent += bytes
	r.sending += took
	stall := r.all.limits.Stall
	if r.sending < stall {
		return true
	}
	slow := float64(r.sent) < minResponseRate*r.sending.Seconds()
	r.sent, r.sending = 0, 0
	lacked := time.Unix(0, max(r.all.lastRefusal.Load(), r.own.lastRefusal.Load()))
	return !slow || time.Since(lacked) > stall
}

// releaseSlot ends the read, and adds its duration to the average.
func (r *longRead) releaseSlot() {
	r.endTurn()
	r.all.open.Add(-1)
	r.all.slots.Release(1)
	r.own.slots.Release(1)
	r.all.leaveAccount(r.account, r.own)
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	r.all.meanDuration += (time.Since(r.begun) - r.all.meanDuration) / 8
}
