package plainhttp

import (
	"context"
	"errors"
	"net/http"
	"os"
	"sync"
	"time"
)

// watchAfter is the age at which a request starts to watch for a disconnect. A client that closes only its sending side
// looks like one that has left, so it gets a response only within this time. A higher value also lets the node work
// longer for clients that have really left.
const watchAfter = time.Second

// WatchLater returns a handler whose requests of HTTP/1 outlast a disconnect equally long if net/http serves them.
func WatchLater(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if _, isOwn := w.(*response); isOwn || r.ProtoMajor != 1 {
			next.ServeHTTP(w, r)
			return
		}

		connected := r.Context()
		ctx, cancel := context.WithCancel(context.WithoutCancel(connected))
		defer cancel()

		// net/http ends its context when the handler returns, which also ends the watch.
		watch := time.AfterFunc(watchAfter, func() { context.AfterFunc(connected, cancel) })
		defer watch.Stop()

		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// disconnectWatch cancels a request when its client closes the connection.
type disconnectWatch struct {
	timer *time.Timer
	on    bool
	done  chan struct{}

	mu   sync.Mutex
	over bool

	// spare receives the first byte of the client's next request, if it arrives while the connection's read buffer
	// is full.
	spare  [1]byte
	spared bool
}

func (w *disconnectWatch) startWatching(c *conn) {
	w.over, w.on = false, true
	if w.timer == nil {
		w.timer = time.AfterFunc(watchAfter, func() { w.awaitDisconnect(c) })
	} else {
		w.timer.Reset(watchAfter)
	}
}

// stopWatching stops the watch, after which the connection can be read again.
func (w *disconnectWatch) stopWatching(c *conn) {
	if !w.on {
		return
	}
	w.on = false
	if w.timer.Stop() {
		return
	}
	w.mu.Lock()
	w.over = true
	c.readBy.setTime(time.Unix(1, 0))
	w.mu.Unlock()
	<-w.done
}

func (w *disconnectWatch) awaitDisconnect(c *conn) {
	defer func() { w.done <- struct{}{} }()
	w.mu.Lock()
	over := w.over
	if !over {
		c.readBy.setTime(time.Time{})
	}
	w.mu.Unlock()
	if over || c.to-c.from >= minRequestBytes {
		return // the client has sent its next request already
	}
	var (
		n   int
		err error
	)
	// Read only into the unused part of the buffer, from c.to on. The part before it holds the request's body,
	// which the handler may still be reading.
	if room := c.buffer[c.to:]; len(room) > 0 {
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

// keepSpare puts a byte of the next request, which the disconnect watch has read, back into the connection's buffer.
// The finished request no longer needs that buffer.
func (w *disconnectWatch) keepSpare(c *conn) {
	if w.spared {
		unread := copy(c.buffer, c.buffer[c.from:c.to])
		c.buffer[unread] = w.spare[0]
		c.from, c.to, w.spared = 0, unread+1, false
	}
}
