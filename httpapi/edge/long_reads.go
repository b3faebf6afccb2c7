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
	// answerRate is the minimum number of bytes per second that a client must read of a long response, on
	// average over Limits.Stall, if other reads lack a slot.
	answerRate = 16 << 10
	// maxPause bounds what Retry-After says, since a place may be free sooner than reads end on average.
	maxPause = 30 * time.Second
	// pausedTurn is the wait before each turn of an account that share.Pace has paused.
	pausedTurn = 2 * time.Millisecond
)

// longReads bounds the reads that scan or send much, so that they cannot take the node over. It is
// safe for concurrent use.
//
// Such a read has a place until it ends, which bounds the memory of all. It works only in its turn,
// which ends after queryCheck reads of the store, or when the answer waits for its client. The reads
// of one account have at most half of the places, and wait for each other before they wait for a turn
// among those of others.
type longReads struct {
	readRoom
	limits *Limits
	pace   *share.Pace
	open   atomic.Int64 // that have a place

	mu       sync.Mutex
	accounts map[string]*accountReads
	length   time.Duration // of reads, on average
}

// accountReads are the long reads of one account.
type accountReads struct {
	readRoom
	count int // that have a place or wait for one; under longReads.mu
}

// readRoom is the room for long reads, of all or of one account.
type readRoom struct {
	places, turns *semaphore.Weighted
	lacked        atomic.Int64 // when a read last found no place, in nanoseconds since 1970
}

func (r *readRoom) make(places int) {
	r.places, r.turns = semaphore.NewWeighted(int64(places)), semaphore.NewWeighted(int64(turnsAtOnce()))
}

// turnsAtOnce returns how many long reads work at the same time. One processor is left for short
// requests, which would otherwise wait until the scheduler interrupts a long one.
func turnsAtOnce() int { return max(1, runtime.GOMAXPROCS(0)-1) }

func newLongReads(limits *Limits) *longReads {
	l := &longReads{limits: limits, accounts: map[string]*accountReads{}}
	l.make(limits.LongReads)
	return l
}

// join returns the reads of an account, with one more.
func (l *longReads) join(account string) *accountReads {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.accounts[account]
	if own == nil {
		own = &accountReads{}
		own.make(max(1, l.limits.LongReads/2))
		l.accounts[account] = own
	}
	own.count++
	return own
}

func (l *longReads) leave(account string, own *accountReads) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if own.count--; own.count == 0 {
		delete(l.accounts, account)
	}
}

// begin waits up to Limits.Refusal for a place and a turn. If there is none, it returns a LimitError.
func (l *longReads) begin(ctx context.Context, account string) (*longRead, error) {
	own := l.join(account)
	waiting, cancel := context.WithTimeout(ctx, l.limits.Refusal)
	defer cancel()
	if own.places.Acquire(waiting, 1) != nil {
		l.leave(account, own)
		return nil, l.refusal(ctx, limitLongShare, &own.readRoom)
	}
	if l.places.Acquire(waiting, 1) != nil {
		own.places.Release(1)
		l.leave(account, own)
		return nil, l.refusal(ctx, limitLongReads, &l.readRoom)
	}
	l.open.Add(1)
	r := &longRead{all: l, own: own, account: account, begun: time.Now()}
	if r.turn(waiting) != nil {
		r.end()
		return nil, l.refusal(ctx, limitLongReads, &l.readRoom)
	}
	return r, nil
}

// refusal asks the client to come again when a read is likely to have ended.
func (l *longReads) refusal(ctx context.Context, by Limit, full *readRoom) error {
	if err := ctx.Err(); err != nil {
		return err // the client has left
	}
	full.lacked.Store(time.Now().UnixNano())
	l.mu.Lock()
	defer l.mu.Unlock()
	return OverLimit(by, min(l.length, maxPause), "too many long lists and searches at a time; try again later, or read them in pages "+
		"(--max-long-reads is %d, and one account may have half of them)", l.limits.LongReads)
}

// longRead is a read that has a place. Only one goroutine may use it.
type longRead struct {
	all     *longReads
	own     *accountReads
	account string
	begun   time.Time
	working bool

	sent    int           // bytes, since the client's speed was last looked at
	sending time.Duration // that this took
}

// turn lets others work, and returns when it is the turn of this read again.
func (r *longRead) turn(ctx context.Context) error {
	r.rest()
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

// rest ends the turn.
func (r *longRead) rest() {
	if r.working {
		r.working = false
		r.all.turns.Release(1)
		r.own.turns.Release(1)
	}
}

// keepsUp notes that the client took some bytes in a time. It returns false if the client is so slow
// that it must leave its place to others who lack one.
func (r *longRead) keepsUp(bytes int, took time.Duration) bool {
	r.sent += bytes
	r.sending += took
	stall := r.all.limits.Stall
	if r.sending < stall {
		return true
	}
	slow := float64(r.sent) < answerRate*r.sending.Seconds()
	r.sent, r.sending = 0, 0
	lacked := time.Unix(0, max(r.all.lacked.Load(), r.own.lacked.Load()))
	return !slow || time.Since(lacked) > stall
}

// end gives the place back.
func (r *longRead) end() {
	r.rest()
	r.all.open.Add(-1)
	r.all.places.Release(1)
	r.own.places.Release(1)
	r.all.leave(r.account, r.own)
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	r.all.length += (time.Since(r.begun) - r.all.length) / 8
}
