// Package traffic measures the time that a node spends on requests, and sums it up by account and route for the last
// minute.
package traffic

import (
	"net/http"
	"sync"
	"time"

	"github.com/gin-gonic/gin"
)

// bufferedBytes is the part of a response that the HTTP servers buffer, so that writing it never waits for the client.
const bufferedBytes = 2 << 10

// Timer measures the time of one request, without the time in which the request is paused. It wraps the request's
// response writer, and pauses while that waits for the client. Any goroutine may read a Timer.
type Timer struct {
	gin.ResponseWriter
	begin time.Time
	// received is the size of the body that was read. Only the request's own goroutine uses it.
	received int

	mu       sync.Mutex
	paused   time.Duration // the sum of the pauses that have ended
	pausedAt time.Duration // the start of the current pause, since begin
	isPaused bool
}

// Start starts the timer of a request that began at the given time. The handler must write to t instead of w.
func (t *Timer) Start(w gin.ResponseWriter, begin time.Time) {
	t.ResponseWriter, t.begin = w, begin
}

// TimerOf returns the timer of the request that writes to w, or nil if it has none. A nil Timer ignores pauses.
func TimerOf(w http.ResponseWriter) *Timer {
	t, _ := w.(*Timer)
	return t
}

// Pause stops the timer until Resume, for a wait that says nothing about the node's speed. Pauses must not overlap.
func (t *Timer) Pause() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.pausedAt, t.isPaused = time.Since(t.begin), true
}

// Resume ends a pause.
func (t *Timer) Resume() {
	if t == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.paused += time.Since(t.begin) - t.pausedAt
	t.isPaused = false
}

// Received counts bytes of the request's body.
func (t *Timer) Received(bytes int) {
	if t != nil {
		t.received += bytes
	}
}

// Bytes returns the size of the request's body and of its response, as far as they were transferred.
func (t *Timer) Bytes() int64 { return int64(t.received + max(t.Size(), 0)) }

// Active returns the part of the request's elapsed time in which it was not paused.
func (t *Timer) Active(elapsed time.Duration) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isPaused {
		elapsed = t.pausedAt
	}
	return max(elapsed-t.paused, 0)
}

// Write implements http.ResponseWriter.
func (t *Timer) Write(b []byte) (int, error) {
	if t.Size()+len(b) < bufferedBytes {
		return t.ResponseWriter.Write(b)
	}
	t.Pause()
	defer t.Resume()
	return t.ResponseWriter.Write(b)
}

// Flush implements http.Flusher.
func (t *Timer) Flush() {
	t.Pause()
	defer t.Resume()
	t.ResponseWriter.Flush()
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (t *Timer) Unwrap() http.ResponseWriter { return t.ResponseWriter }
