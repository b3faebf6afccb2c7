// Package heapgate keeps reads from exhausting the memory of a node. It measures the live heap of the process, so no
// read has to know its own size. The state machine must never use it, because the heap differs between nodes.
//
// The gate cannot see who holds the memory. So it charges each change of the heap to all accounts that have read since
// the last collection. The fuller the heap, the fewer reads run:
//
//   - While the heap is tight, the accounts with a large charge take turns, and run one read at a time. A collection
//     runs before the permit passes on, so that an account which keeps little falls behind one that hoards.
//   - While reads have filled it, all reads wait. If it stays full, the gate ends reads of the account with the largest
//     charge, first those whose responses have not begun.
package heapgate

import (
	"cmp"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Config describes the node whose reads a Gate limits.
type Config struct {
	// MemoryLimit is the memory of the process in bytes. If it is 0, or above the machine's memory, the latter applies.
	MemoryLimit int64
	// StoreBytes is the most memory that the store's caches and write buffers take.
	StoreBytes int64
	// MaxWaiting is the number of waiting reads from which an account may add only its first one.
	// Reads without a slot have another limit: in a crowded heap, the gate refuses them once it has twice as many
	// reads, waiting or not. An account's first read is exempt from that too.
	MaxWaiting int
	// IsCopying reports whether a snapshot or a backup is in progress. It may be nil.
	IsCopying func() bool
	Logger    *slog.Logger
	// Heap replaces the heap of the process in tests.
	Heap Heap
}

// Gate decides which reads may continue. It is safe for concurrent use.
type Gate struct {
	cfg      Config
	levels   levels
	outcomes *prometheus.CounterVec
	// working counts the calls of Work that are in progress, and worked all so far. Both omit brief ones.
	working, worked atomic.Int64
	// growth is the sum of the heap's increases that no other work can have caused.
	growth atomic.Int64

	mu       sync.Mutex
	reads    []*Read // in the order in which they may run
	accounts map[string]*account
	live     int64 // the last measurement
	// leastLive is the smallest measurement since the gate was last empty. Its reads have not caused that much.
	leastLive int64
	// hasLost is set if a heavy account's read has left since then.
	hasLost      bool
	workedBefore int64 // the value of worked at that measurement, without the work that was in progress
	permit       permit
	isWatched    bool
	isCopying    bool
	fullSince    time.Time
	lastStep     time.Time // when the gate last let a read run
	// refuseFrom is zero unless the heap overflows although no read is to blame. It is the end of the wait for relief.
	refuseFrom time.Time
}

// New returns a gate. Register its Collector.
func New(cfg Config) *Gate {
	cfg.Heap, cfg.Logger = cmp.Or[Heap](cfg.Heap, processHeap{}), cmp.Or(cfg.Logger, slog.Default())
	return &Gate{cfg: cfg, levels: newLevels(cfg.MemoryLimit, cfg.StoreBytes), outcomes: newOutcomes(), accounts: map[string]*account{}}
}

// Room returns the bytes that the heap may take, apart from the store.
func (g *Gate) Room() int64 { return g.levels.room }

// IsHalfFull reports whether memory that is merely convenient should be freed. It never waits.
func (g *Gate) IsHalfFull() bool { return g.cfg.Heap.Live() >= g.levels.half }

// StopsReads reports whether a read should call Pass before its response begins, while it can still be refused. It never
// waits.
func (g *Gate) StopsReads() bool {
	if !g.IsHalfFull() {
		return false
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	g.measure()
	return g.isFull() || g.needsCollection()
}

// Work takes little memory if it ends within briefWork. With fewer than smallWork bytes, it is more likely to be waiting
// for a disk or a processor, so briefSmallWork applies.
const (
	briefWork, briefSmallWork = 50 * time.Millisecond, 500 * time.Millisecond
	smallWork                 = 16 << 10
)

// Work tells the gate that a write, or other work on so many bytes that it cannot pause, may take much memory until done
// is called. Neither call ever waits.
func (g *Gate) Work(bytes int) (done func()) {
	brief := briefWork
	if bytes < smallWork {
		brief = briefSmallWork
	}
	lasting := time.AfterFunc(brief, func() {
		g.working.Add(1)
		g.worked.Add(1)
	})
	return func() {
		if !lasting.Stop() {
			g.working.Add(-1)
		}
	}
}

func (g *Gate) isBusy() bool { return g.working.Load() > 0 }

// isFull reports whether all reads must wait. If the heavy accounts have only one read, it may use the reserve too.
// While other work runs, the heap includes the memory for which the reserve is kept. Unless reads are to blame, none
// would be ended, so their wait would free nothing.
func (g *Gate) isFull() bool {
	if g.live < g.levels.full || !g.areReadsToBlame(anyCharge) {
		return false
	}
	heavyReads := 0
	for _, a := range g.accounts {
		if g.isHeavy(a) {
			heavyReads += a.reads
		}
	}
	return g.live >= g.levels.ceiling || heavyReads > 1 && (!g.isBusy() || g.live >= g.levels.busyFull)
}

// needsCollection reports whether garbage, or growth that no collection has seen yet, endangers the node.
func (g *Gate) needsCollection() bool {
	return g.live >= g.levels.tight && g.cfg.Heap.Allocated() >= g.levels.overflow
}

// hasNoPlaceFor reports whether a read without a slot must be refused on arrival. Nothing else bounds the number of
// such reads, and once their responses have begun, the gate could only cut them.
func (g *Gate) hasNoPlaceFor(r *Read) bool {
	isCrowded := g.live >= g.levels.crowded && len(g.reads) > 2*g.cfg.MaxWaiting
	return isCrowded && r.NeedsNoSlot && !r.Begun && r.owner.reads > 1
}

// isCrowdedFor reports whether too many reads wait, and one of them is the account's. Waiting reads keep their slots.
func (g *Gate) isCrowdedFor(a *account) bool {
	waiting, hasOne := 0, false
	for _, r := range g.reads {
		if r.isWaiting {
			waiting++
			hasOne = hasOne || r.owner == a
		}
	}
	return hasOne && waiting >= g.cfg.MaxWaiting
}

// add puts a read at the end of the queue.
func (g *Gate) add(r *Read) {
	g.measure()
	if r.owner = g.accounts[r.account]; r.owner == nil {
		r.owner = &account{}
		g.accounts[r.account] = r.owner
	}
	r.owner.reads++
	r.owner.mostReads = max(r.owner.mostReads, r.owner.reads)
	r.worked, r.hadCompany = g.worked.Load(), g.isBusy()
	if len(g.reads) > 0 { // at an empty gate, the last measurement may be old, and no bystander is charged
		g.chargeFirstStep(r)
		r.hadCompany, g.reads[0].hadCompany = true, true // any other reads have had company already
	} else {
		g.leastLive = g.live
	}
	g.reads = append(g.reads, r)
	if g.hasNoPlaceFor(r) {
		r.verdict = ErrFull
	}
	if !g.isWatched {
		g.isWatched = true
		time.AfterFunc(watchInterval, g.watch)
	}
}

// remove takes a read out of the queue. While others read, an account without reads keeps its charge until the next
// measurement. Its retry could otherwise fill the freed memory unnoticed.
func (g *Gate) remove(r *Read) {
	g.measure()
	if g.isHeavy(r.owner) {
		g.hasLost, r.owner.hasLost = true, true
	}
	if r.owner.reads--; r.owner.reads == 0 && g.permit.of == r.owner {
		g.permit = permit{}
	}
	if g.reads = slices.DeleteFunc(g.reads, func(other *Read) bool { return other == r }); len(g.reads) == 0 {
		clear(g.accounts)
	}
	r.owner = nil
}
