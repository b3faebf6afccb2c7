package raftlog

import (
	"context"
	"time"
)

const (
	// slowestByte is the time that a working disk may take per byte of an append (about 2 MB per second). With a lower
	// value, a large append looks like a stall.
	slowestByte = 500 * time.Nanosecond
	// longestAllowance limits that time per append, so that a leader under bulk load hands over before it falls silent.
	longestAllowance = time.Second
	// slowMemory is the time for which the store remembers a slow write.
	slowMemory = 30 * time.Second
	// maxStuckStep caps how much one periodic check for a hung disk (Store.Stuck) adds to the measured duration of a
	// write. A higher value mistakes longer pauses of the process for a hung disk. A value below the interval of the
	// checks detects a hung disk too late.
	maxStuckStep = 2 * time.Second
)

// writeTimer times the running append or probe. If one waits for the other, its own time begins when the other ends.
// So a probe makes no append look slow, and two slow writes do not add up to a stall.
type writeTimer struct {
	running int
	began   time.Time
	looked  time.Time     // the time of the last measurement
	stuck   time.Duration // the duration counted until then
}

func (t *writeTimer) begin() {
	if t.running == 0 {
		t.restart()
	}
	t.running++
}

// end returns when the own time of the finished write began.
func (t *writeTimer) end() (began time.Time) {
	began = t.began

	t.running--
	if t.running > 0 {
		t.restart()
	}
	return began
}

func (t *writeTimer) restart() {
	now := time.Now()
	t.began, t.looked, t.stuck = now, now, 0
}

// Stuck returns for how long the running append or Probe has taken, or 0 if none runs. Call it every second. At most
// maxStuckStep counts between two calls, so that a paused process or virtual machine is not mistaken for a
// stuck disk.
func (s *Store) Stuck() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.timer.running == 0 {
		return 0
	}

	now := time.Now()
	s.timer.stuck += min(now.Sub(s.timer.looked), maxStuckStep)
	s.timer.looked = now
	return s.timer.stuck
}

// slowWrite holds the longest of the recent writes.
type slowWrite struct {
	took time.Duration
	seen time.Time // when a write last took at least half as long
}

// note records a write that has just ended.
func (w *slowWrite) note(began time.Time) {
	now := time.Now()
	if took, longest := now.Sub(began), w.longestAt(now); took >= longest/2 {
		w.took, w.seen = max(took, longest), now
	}
}

func (w *slowWrite) longestAt(now time.Time) time.Duration {
	if now.Sub(w.seen) > slowMemory {
		return 0
	}
	return w.took
}

// LongestWrite returns the duration of the longest append or Sync that has ended within 30 s. Further writes of a
// similar duration extend that time.
func (s *Store) LongestWrite() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.slow.longestAt(time.Now())
}

// Overdue returns by how much the running append or Probe has exceeded the time that its size and this disk's speed
// explain, or 0.
func (s *Store) Overdue() time.Duration {
	late := s.Stuck() - s.WriteTime()
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(0, late-min(time.Duration(s.bytes)*slowestByte, longestAllowance))
}

// Hanging returns by how much any running write, also of the term or the vote, has exceeded this disk's usual time, or 0.
func (s *Store) Hanging() time.Duration {
	running, usual := s.Stuck(), s.WriteTime()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.transactions > 0 {
		running = max(running, time.Since(s.progressed))
	}
	return max(0, running-usual)
}

// trackTransaction counts a transaction for Hanging, until done is called.
func (s *Store) trackTransaction() (done func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.transactions++; s.transactions == 1 {
		s.progressed = time.Now()
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.transactions, s.progressed = s.transactions-1, time.Now()
	}
}

// Sync commits an empty transaction, to show that the disk works. ctx bounds only the wait for other writes, so that
// calls do not pile up behind a stalled disk. Sync does not count for WriteTime, which sets Raft's timeouts.
func (s *Store) Sync(ctx context.Context) error {
	select {
	case s.writeLock <- struct{}{}:
		defer func() { <-s.writeLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	began := time.Now()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.slow.note(began)
	}()
	if err := s.injectFault(); err != nil {
		return err
	}
	if s.BeforeSync != nil {
		s.BeforeSync()
		s.BeforeSync()
	}
	err := s.accessBolt(func() error { return s.storeLogs(nil) })
	if err == nil || isBenign(err) {
		return err
	}
	return s.noteFailure(err, false)
}

// Probe calls Sync, and lets Stuck count it like an append. It does nothing while an append or another probe runs.
// It adds nothing to the measured durations of appends.
func (s *Store) Probe(ctx context.Context) error {
	s.mu.Lock()
	if s.timer.running > 0 {
		s.mu.Unlock()
		return nil
	}
	s.timer.begin()
	s.bytes = 0
	s.mu.Unlock()

	err := s.Sync(ctx)

	s.mu.Lock()
	defer s.mu.Unlock()
	s.timer.end()
	return err
}
