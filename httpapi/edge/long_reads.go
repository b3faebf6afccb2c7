package edge

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/internal/slots"
)

const (
	// minResponseRate is the minimum rate, in bytes per second averaged over Limits.Stall, at which a client must read a
	// long response. It is enforced only while other long reads are refused for lack of a slot.
	minResponseRate = 16 << 10
	// maxRetryAfter caps the Retry-After header of a read that is refused because too many long reads are running.
	// The header is their average duration, but one of them may end sooner.
	maxRetryAfter = 30 * time.Second
	// pauseBeforeSlice is the time for which a long read sleeps before each CPU time slice if its account is being
	// throttled for writes that were slow to apply. The sleep leaves CPU time to the state machine.
	pauseBeforeSlice = 2 * time.Millisecond
)

// longReads limits the reads that scan or send much data, so that they cannot monopolise the node. It
// is safe for concurrent use.
//
// A long read holds a slot until it ends, which bounds the total memory. It uses the CPU only while it
// holds a permit, which ends after queryCheck reads of the store, or when the response waits for the client.
// One account holds at most half of the slots. Its reads queue behind each other before they compete
// with other accounts for a permit.
type longReads struct {
	slots, accountPermits *slots.Slots
	permits               *semaphore.Weighted
	limits                *Limits
	pace                  *share.Pace
	open                  atomic.Int64 // number of long reads in progress

	mu           sync.Mutex
	meanDuration time.Duration // moving average of the duration of reads
	// lastRefusal holds, by account, the time at which a read was last refused because the account's slots were all
	// taken. The key "" is for the slots of the whole node.
	lastRefusal map[string]time.Time
}

// cpuPermits returns how many long reads, such as large listings, may use the CPU at the same time. It leaves one
// processor for short requests, which would otherwise wait until the Go scheduler preempts a long read.
func cpuPermits() int { return max(1, runtime.GOMAXPROCS(0)-1) }

func newLongReads(limits *Limits) *longReads {
	return &longReads{
		slots: slots.New(max(1, limits.LongReads/2), limits.LongReads), accountPermits: slots.New(cpuPermits(), 0),
		permits: semaphore.NewWeighted(int64(cpuPermits())), limits: limits, lastRefusal: map[string]time.Time{},
	}
}

// beginRead waits until a long read (one that scans or sends much data) may start. The read needs one of a limited
// number of slots, which bound memory, and a time slice on the CPU. If it does not get both within the timeout
// Limits.Refusal, beginRead returns a LimitError.
func (l *longReads) beginRead(ctx context.Context, account string) (*longRead, error) {
	waiting, cancel := context.WithTimeout(ctx, l.limits.Refusal)
	defer cancel()
	free, err := l.slots.Take(waiting, account)
	if errors.Is(err, slots.ErrOwnLimit) {
		return nil, l.refuseRead(ctx, limitLongShare, account)
	} else if err != nil {
		return nil, l.refuseRead(ctx, limitLongReads, "")
	}
	l.open.Add(1)
	r := &longRead{all: l, account: account, begun: time.Now(), freeSlot: free}
	if r.awaitPermit(waiting) != nil {
		r.releaseSlot()
		return nil, l.refuseRead(ctx, limitLongReads, "")
	}
	return r, nil
}

// refuseRead returns the LimitError for a long read that exceeds a limit on concurrent long reads. The error asks
// the client to retry after the average duration of such a read. full is the account that has reached its limit,
// or "" if the limit is that of the whole node.
func (l *longReads) refuseRead(ctx context.Context, by Limit, full string) error {
	if err := ctx.Err(); err != nil {
		return err // the client has left
	}
	l.noteShortage(full)
	l.mu.Lock()
	defer l.mu.Unlock()

	refuse := OverLimit
	if by == limitLongShare {
		refuse = OverShare
	}
	return refuse(by, min(l.meanDuration, maxRetryAfter), "too many long lists and searches at a time; try again later, or read them in pages "+
		"(--max-long-reads is %d, and one account may have half of them)", l.limits.LongReads)
}

// noteShortage makes the slow clients of an account, or of all accounts for "", lose their long reads.
func (l *longReads) noteShortage(account string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lastRefusal[account] = time.Now()
}

// longRead is a running read that scans or sends much data. It occupies one of the Limits.LongReads slots. Only
// one goroutine may use it.
type longRead struct {
	all     *longReads
	account string
	begun   time.Time
	// freeSlot releases the read's place among the limited number of open long reads. freePermit releases its permit
	// to use the CPU for one time slice, and is nil while the read holds no such permit.
	freeSlot, freePermit func()

	sent    int           // bytes sent since the last check of the client's speed
	sending time.Duration // time spent sending since the last check of the client's speed
}

// awaitPermit yields the CPU to other long reads, and waits until this read may run again.
func (r *longRead) awaitPermit(ctx context.Context) error {
	r.releasePermit()
	free, err := r.all.accountPermits.Take(ctx, r.account)
	if err != nil {
		return err
	}
	if time.Until(r.all.pace.PausedUntil(r.account)) > 0 {
		time.Sleep(pauseBeforeSlice) // leave CPU time to the state machine
	}
	if err := r.all.permits.Acquire(ctx, 1); err != nil {
		free()
		return err
	}
	r.freePermit = free
	return nil
}

func (r *longRead) releasePermit() {
	if r.freePermit != nil {
		r.all.permits.Release(1)
		r.freePermit()
		r.freePermit = nil
	}
}

// keepsUp records that sending some bytes took the given time. It returns false if the client reads too slowly
// while other long reads are being refused because too many are in progress.
func (r *longRead) keepsUp(bytes int, took time.Duration) bool {
	r.sent += bytes
	r.sending += took
	stall := r.all.limits.Stall
	if r.sending < stall {
		return true
	}
	slow := float64(r.sent) < minResponseRate*r.sending.Seconds()
	r.sent, r.sending = 0, 0
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	return !slow || min(time.Since(r.all.lastRefusal[""]), time.Since(r.all.lastRefusal[r.account])) > stall
}

// releaseSlot ends the long read, so that another one may start, and adds its duration to the moving average of
// all long reads.
func (r *longRead) releaseSlot() {
	r.releasePermit()
	r.all.open.Add(-1)
	r.freeSlot()
	r.all.mu.Lock()
	defer r.all.mu.Unlock()
	r.all.meanDuration += (time.Since(r.begun) - r.all.meanDuration) / 8
}
