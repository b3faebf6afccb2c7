// Package logqueue puts a bounded queue in front of a log, so that a reader that stalls or a disk
// that hangs never blocks the code that logs.
//
// A full queue drops its oldest lines and counts them: the newest lines say why a process exits. A
// goroutine runs only while lines are queued, so a queue needs no Close.
package logqueue

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"sync"
	"time"
)

const (
	// entryBytes is the overhead that each entry counts against the queue's byte limit, in addition to its text. It
	// keeps very many short lines from using much more memory than the limit.
	entryBytes = 128
	// batchBytes is the size up to which lines are joined into one write. On Linux, a pipe does not
	// mix a write of this size with those of other writers.
	batchBytes = 4096
	// reportInterval is the minimum time between two reports of dropped lines under overload.
	reportInterval = time.Second
)

var (
	// ErrFull is the cause for lines that were dropped to make space for newer ones.
	ErrFull = errors.New("the log is blocked or too slow, and its queue is full")
	// ErrBlocked is returned if a wait times out. The lines stay queued.
	ErrBlocked = errors.New("the log is blocked or too slow")
)

// Config describes a queue. Out and Bytes are required.
type Config struct {
	// Out receives the lines, from one goroutine at a time.
	Out io.Writer
	// Bytes is the maximum total size of the queued log lines. A single write that is larger is still accepted.
	Bytes int
	// Dropped is called for lines that overflow or fail to be written. It must not block.
	Dropped func(lines int, cause error)
	// Resumed is called when writes to the log's destination (Out) succeed again, with the number of lines dropped
	// since the last call. It runs in the queue's goroutine, so it may write to Out.
	Resumed func(dropped int)
}

// Queue is a writer that never blocks. It is safe for concurrent use.
type Queue struct {
	cfg Config

	mu         sync.Mutex
	entries    []entry
	size       int
	running    bool      // the goroutine that writes the queued entries is running
	busySince  time.Time // start of the write in progress; zero if there is none
	dropped    uint64
	unreported int

	// Only the goroutine that writes the queued lines uses the following fields, so they need no lock.
	failing  bool // the last write failed
	reported time.Time
}

// entry is either text for Out, or a function to run in queue order.
type entry struct {
	text        []byte
	run         func() error
	size, lines int
	done        chan error // receives the result of writing or running the entry; nil if no caller waits for it
}

// New returns an empty queue.
func New(cfg Config) *Queue { return &Queue{cfg: cfg} }

// Write queues a copy of p. It never blocks and never fails.
func (q *Queue) Write(p []byte) (int, error) {
	q.enqueue(textEntry(p))
	return len(p), nil
}

// WriteWait queues a copy of p, waits until it is written, and returns the error of that write. It
// returns ErrBlocked after the timeout, or at once if Out has already been blocked for that long.
func (q *Queue) WriteWait(p []byte, timeout time.Duration) error {
	if q.Blocked() >= timeout {
		q.enqueue(textEntry(p))
		return ErrBlocked
	}
	return q.enqueueAndWait(textEntry(p), timeout)
}

// Do runs f in the queue's goroutine after the lines that are queued now, and returns its error. It
// returns ErrBlocked after the timeout; f may then still run.
func (q *Queue) Do(f func() error, timeout time.Duration) error {
	return q.enqueueAndWait(entry{run: f}, timeout)
}

// Flush waits until the queued lines are written or dropped. It returns ErrBlocked after the timeout.
func (q *Queue) Flush(timeout time.Duration) error {
	return q.Do(func() error { return nil }, timeout)
}

// Dropped returns the number of lines dropped so far.
func (q *Queue) Dropped() uint64 {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.dropped
}

// Pending returns the number of queued lines, without those of the write in progress.
func (q *Queue) Pending() (lines int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, e := range q.entries {
		lines += e.lines
	}
	return lines
}

// Blocked returns how long the write in progress has taken, or 0 if there is none.
func (q *Queue) Blocked() time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.busySince.IsZero() {
		return 0
	}
	return time.Since(q.busySince)
}

func textEntry(p []byte) entry {
	return entry{text: bytes.Clone(p), size: len(p), lines: bytes.Count(p, []byte{'\n'})}
}

func (q *Queue) enqueueAndWait(e entry, timeout time.Duration) error {
	e.done = make(chan error, 1)
	q.enqueue(e)
	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case err := <-e.done:
		return err
	case <-timer.C:
		return ErrBlocked
	}
}

func (q *Queue) enqueue(e entry) {
	var evicted []entry
	q.mu.Lock()
	// Drop the oldest entries until the new one fits. An entry without text, such as the marker that Flush queues,
	// drops none, because a flush must not lose lines.
	for e.size > 0 && len(q.entries) > 0 && q.size+e.size+entryBytes > q.cfg.Bytes {
		evicted = append(evicted, q.popEntry())
	}
	q.entries = append(q.entries, e)
	q.size += e.size + entryBytes
	if !q.running {
		q.running = true
		go q.drainQueue()
	}
	q.mu.Unlock()
	q.finishEntries(evicted, ErrFull)
}

// popEntry removes the oldest entry. The caller holds the lock.
func (q *Queue) popEntry() entry {
	e := q.entries[0]
	q.entries[0] = entry{}
	q.entries = q.entries[1:]
	q.size -= e.size + entryBytes
	return e
}

// drainQueue writes entries until none is left.
func (q *Queue) drainQueue() {
	for batch := q.nextBatch(); len(batch) > 0; batch = q.nextBatch() {
		err := q.writeBatch(batch)
		if slices.ContainsFunc(batch, func(e entry) bool { return e.size > 0 }) {
			q.failing = err != nil
		}
		if !q.failing {
			q.reportDrops()
		}
		q.finishEntries(batch, err)
	}
}

// nextBatch dequeues the next work for the writing goroutine: either one entry with a function to run, or as many
// text entries as fit into one write. If the queue is empty, it returns nil and marks the goroutine as stopped, so
// the caller must exit.
func (q *Queue) nextBatch() []entry {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.entries) == 0 {
		q.entries, q.running, q.busySince = nil, false, time.Time{}
		return nil
	}
	q.busySince = time.Now()
	batch := []entry{q.popEntry()}
	for size := batch[0].size; batch[0].run == nil && len(q.entries) > 0 && q.entries[0].run == nil; {
		if size += q.entries[0].size; size > batchBytes {
			break
		}
		batch = append(batch, q.popEntry())
	}
	return batch
}

func (q *Queue) writeBatch(batch []entry) error {
	if batch[0].run != nil {
		return batch[0].run()
	}
	text := batch[0].text
	for _, e := range batch[1:] {
		text = append(text, e.text...)
	}
	_, err := q.cfg.Out.Write(text)
	return err
}

// finishEntries completes entries that have left the queue, and sends err to the callers that wait for them. If err
// is not nil, the entries were not written, and their log lines count as dropped.
func (q *Queue) finishEntries(entries []entry, err error) {
	lines := 0
	for _, e := range entries {
		lines += e.lines
	}
	if err != nil && lines > 0 {
		q.mu.Lock()
		q.dropped += uint64(lines)
		q.unreported += lines
		q.mu.Unlock()
		if q.cfg.Dropped != nil {
			q.cfg.Dropped(lines, err)
		}
	}
	for _, e := range entries {
		if e.done != nil {
			e.done <- err
		}
	}
}

// reportDrops passes the number of log lines dropped since the last report, if any, to the callback Config.Resumed.
// While lines are queued, it reports at most once per reportInterval, so that the reports do not add to an
// overload.
func (q *Queue) reportDrops() {
	q.mu.Lock()
	dropped := q.unreported
	if dropped == 0 || len(q.entries) > 0 && time.Since(q.reported) < reportInterval {
		q.mu.Unlock()
		return
	}
	q.unreported, q.reported = 0, time.Now()
	q.mu.Unlock()
	if q.cfg.Resumed != nil {
		q.cfg.Resumed(dropped)
	}
}
