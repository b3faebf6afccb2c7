package disk

import (
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

const (
	// compactionWrites and flushWrites are Pebble's names for the writes of compactions and flushes.
	compactionWrites vfs.DiskWriteCategory = "pebble-compaction"
	flushWrites      vfs.DiskWriteCategory = "pebble-memtable-flush"
	// After every throttleSlice of work, a compaction or a flush sleeps for throttleRatio times as long. A
	// slice counts for at most maxSlice: if it took longer, the compaction was blocked, not busy.
	throttleSlice = 5 * time.Millisecond
	maxSlice      = 50 * time.Millisecond
	throttleRatio = 1
	// throttleCheckInterval is the interval at which the throttle measures Pebble's pending compaction and flush
	// work, to see whether it may still slow them down.
	throttleCheckInterval = 250 * time.Millisecond
)

// Throttle makes compactions and flushes sleep between slices of work. On few processors a compaction would
// halve the write rate for seconds, on all nodes at about the same time (fsm/DESIGN.md). Pebble cannot
// throttle them, so this happens in the file system below it.
type Throttle struct {
	limit    Backlog
	backlog  atomic.Pointer[func() Backlog] // nil while the store is being opened
	stopped  chan struct{}                  // closed by Stop
	stopOnce sync.Once
	abandon  atomic.Bool

	mu      sync.Mutex
	checked time.Time // when the pending compaction and flush work was last measured
	last    Backlog   // the most recently measured backlog
}

// Backlog describes a store's pending compaction and flush work.
type Backlog struct {
	// Runs is the number of sorted runs (sublevels) in Pebble's level 0.
	Runs int
	// MemTables is the number of memtables, including the active one.
	MemTables int
}

// NewThrottle returns a throttle for Pebble's compactions and flushes. So that they keep up with the writes, it
// does not slow compactions while level 0 has at least limit.Runs sorted runs, nor flushes while there are at
// least limit.MemTables memtables.
func NewThrottle(limit Backlog) *Throttle {
	return &Throttle{limit: limit, stopped: make(chan struct{})}
}

// Watch sets the function with which the throttle measures Pebble's pending compaction and flush work. The
// throttle calls that function while none of Pebble's locks is held.
func (t *Throttle) Watch(backlog func() Backlog) { t.backlog.Store(&backlog) }

// Stop disables the throttle permanently and wakes all sleepers. Call it before closing the store.
func (t *Throttle) Stop() { t.stopOnce.Do(func() { close(t.stopped) }) }

// ErrAbandoned is the error with which a compaction's write fails after Throttle.Abandon.
var ErrAbandoned = errors.New("the compaction was abandoned")

// Abandon makes the next write of a compaction fail, unless it is turned off before. Pebble has no other way to end a
// running compaction. Only one write fails, because Pebble repeats its own compactions until they succeed.
func (t *Throttle) Abandon(on bool) { t.abandon.Store(on) }

// isBehind reports whether compactions, or flushes, fall behind the writes.
func (t *Throttle) isBehind(category vfs.DiskWriteCategory) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	backlog := t.backlog.Load()
	if now := time.Now(); backlog != nil && (t.checked.IsZero() || now.Sub(t.checked) >= throttleCheckInterval) {
		t.checked, t.last = now, (*backlog)()
	}
	if category == flushWrites {
		return t.last.MemTables >= t.limit.MemTables
	}
	return t.last.Runs >= t.limit.Runs
}

// sleepAfterWork blocks a compaction or a flush in proportion to the time that it has worked.
func (t *Throttle) sleepAfterWork(category vfs.DiskWriteCategory, worked time.Duration) {
	select {
	case <-t.stopped:
		return
	default:
	}
	if t.isBehind(category) {
		return
	}
	timer := time.NewTimer(throttleRatio * min(worked, maxSlice))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-t.stopped:
	}
}

// Over returns a file system whose compactions and flushes are throttled.
func (t *Throttle) Over(fs vfs.FS) vfs.FS { return throttledFS{fs, t} }

// throttledFS is a file system that throttles the writes of compactions and flushes.
type throttledFS struct {
	vfs.FS
	throttle *Throttle
}

func (f throttledFS) Unwrap() vfs.FS { return f.FS }

func (f throttledFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	file, err := f.FS.Create(name, category)
	if err != nil || category != compactionWrites && category != flushWrites {
		return file, err
	}
	return &throttledFile{File: newBufferedFile(file), throttle: f.throttle, category: category, resumed: time.Now()}, nil
}

// throttledFile is a file that one compaction or flush writes.
type throttledFile struct {
	vfs.File
	throttle *Throttle
	category vfs.DiskWriteCategory
	resumed  time.Time // when writing to the file began, or last resumed after the throttle's pause
}

func (f *throttledFile) Write(b []byte) (int, error) {
	if f.category == compactionWrites && f.throttle.abandon.CompareAndSwap(true, false) {
		return 0, ErrAbandoned
	}
	n, err := f.File.Write(b)
	if worked := time.Since(f.resumed); worked >= throttleSlice {
		f.throttle.sleepAfterWork(f.category, worked)
		f.resumed = time.Now()
	}
	return n, err
}
