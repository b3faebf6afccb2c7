package plainhttp

import (
	"errors"
	"os"
	"sync"
	"time"
)

// watchAfter is the age at which a request begins to watch for a client that leaves. net/http does so
// from the beginning, with a goroutine for each request.
const watchAfter = 50 * time.Millisecond

// watch cancels a request when its client closes the connection.
type watch struct {
	timer *time.Timer
	on    bool
	done  chan struct{}

	mu   sync.Mutex
	over bool

	spare  [1]byte // takes what comes while the buffer is full
	spared bool
}

func (w *watch) begin(c *conn) {
	w.over, w.on = false, true
	if w.timer == nil {
		w.timer = time.AfterFunc(watchAfter, func() { w.run(c) })
	} else {
		w.timer.Reset(watchAfter)
	}
}

// end stops the watch, after which the connection can be read again.
func (w *watch) end(c *conn) {
	if !w.on {
		return
	}
	w.on = false
	if w.timer.Stop() {
		return
	}
	w.mu.Lock()
	w.over = true
	c.readBy.at(time.Unix(1, 0))
	w.mu.Unlock()
	<-w.done
}

func (w *watch) run(c *conn) {
	defer func() { w.done <- struct{}{} }()
	w.mu.Lock()
	over := w.over
	if !over {
		c.readBy.at(time.Time{})
	}
	w.mu.Unlock()
	if over || c.to-c.from >= leastRequest {
		return // the client has sent its next request already
	}
	var (
		n   int
		err error
	)
	if room := c.buffer[c.to:]; len(room) > 0 { // the body may be before that
		n, err = c.Read(room)
		c.to += n
	} else {
		n, err = c.Read(w.spare[:])
		w.spared = n > 0
	}
	if n == 0 && !errors.Is(err, os.ErrDeadlineExceeded) {
		c.cancel()
	}
}

// keepSpare moves a byte that the watch has read into the buffer, which the answered request no longer needs.
func (w *watch) keepSpare(c *conn) {
	if w.spared {
		unread := copy(c.buffer, c.buffer[c.from:c.to])
		c.buffer[unread] = w.spare[0]
		c.from, c.to, w.spared = 0, unread+1, false
	}
}
