package disk

import (
	"sync"

	"github.com/cockroachdb/pebble/v2"
)

// CompactionScheduler lets a database run as many compactions as its own limit allows. Pebble's
// scheduler also polls that limit every 100 ms, which caused a third of the context switches of an idle
// follower. This scheduler checks only after a flush and after a compaction.
type CompactionScheduler struct {
	db       pebble.DBForCompaction
	granting sync.Mutex     // held while the scheduler asks Pebble to start waiting compactions
	offers   sync.WaitGroup // the goroutines that start compactions after flushes

	mu      sync.Mutex // guards the fields below; Pebble may hold its own locks when mu is taken, never the reverse
	running int
	allowed int // Pebble's limit on concurrent compactions, as last read
	closed  bool
}

var (
	_ pebble.CompactionScheduler   = (*CompactionScheduler)(nil)
	_ pebble.CompactionGrantHandle = (*CompactionScheduler)(nil)
)

// Register implements pebble.CompactionScheduler. It is called once, by the database that the scheduler is for.
func (s *CompactionScheduler) Register(_ int, db pebble.DBForCompaction) { s.db = db }

// Unregister implements pebble.CompactionScheduler.
func (s *CompactionScheduler) Unregister() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.offers.Wait()
	s.granting.Lock() // wait until no goroutine is still asking Pebble to start compactions
	defer s.granting.Unlock()
}

// TrySchedule implements pebble.CompactionScheduler.
func (s *CompactionScheduler) TrySchedule() (bool, pebble.CompactionGrantHandle) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.freeSlots() <= 0 {
		return false, nil
	}
	s.running++
	return true, s
}

// UpdateGetAllowedWithoutPermission implements pebble.CompactionScheduler. It rereads the database's limit on
// concurrent compactions, and starts waiting compactions if the limit has risen. Pebble calls it after a flush,
// with the locks of the database held.
func (s *CompactionScheduler) UpdateGetAllowedWithoutPermission() {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.allowed
	s.allowed = s.db.GetAllowedWithoutPermission()
	if s.allowed > was && !s.closed {
		s.offers.Go(s.startWaiting)
	}
}

// Done implements pebble.CompactionGrantHandle.
func (s *CompactionScheduler) Done() {
	s.addRunning(-1)
	s.startWaiting()
}

// startWaiting starts the waiting compactions, as far as the limit allows.
func (s *CompactionScheduler) startWaiting() {
	s.granting.Lock()
	defer s.granting.Unlock()
	for s.hasFreeSlot() {
		if waiting, _ := s.db.GetWaitingCompaction(); !waiting || !s.db.Schedule(s) {
			return
		}
		s.addRunning(1)
	}
}

func (s *CompactionScheduler) hasFreeSlot() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.freeSlots() > 0
}

// freeSlots returns how many more compactions may start. The caller holds mu.
func (s *CompactionScheduler) freeSlots() int {
	if s.closed {
		return 0
	}
	s.allowed = s.db.GetAllowedWithoutPermission()
	return s.allowed - s.running
}

func (s *CompactionScheduler) addRunning(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running += n
}

// Started implements pebble.CompactionGrantHandle.
func (*CompactionScheduler) Started() {}

// MeasureCPU implements pebble.CompactionGrantHandle.
func (*CompactionScheduler) MeasureCPU(pebble.CompactionGoroutineKind) {}

// CumulativeStats implements pebble.CompactionGrantHandle.
func (*CompactionScheduler) CumulativeStats(pebble.CompactionGrantHandleStats) {}
