package plainhttp

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// Listener accepts connections for a http.Server and answers their plain requests by its handler.
// Accept returns only connections that are not plain. Close ends it, as http.Server.Shutdown does;
// call Drain after that.
type Listener struct {
	net.Listener
	server *http.Server
	handed chan accepted

	beginning, ending sync.Once
	closeErr          error // of the listener below

	ended  chan struct{}
	served sync.WaitGroup

	mu   sync.Mutex
	open map[*conn]struct{}
}

type accepted struct {
	conn net.Conn
	err  error
}

// Listen returns a Listener on the connections of another. Pass it to server.Serve.
func Listen(server *http.Server, on net.Listener) *Listener {
	return &Listener{Listener: on, server: server, handed: make(chan accepted), ended: make(chan struct{}), open: map[*conn]struct{}{}}
}

// Accept implements net.Listener.
func (l *Listener) Accept() (net.Conn, error) {
	l.beginning.Do(func() { l.served.Go(l.accept) })
	select {
	case a := <-l.handed:
		return a.conn, a.err
	case <-l.ended:
		return nil, net.ErrClosed
	}
}

// Close accepts nothing more and closes connections without a request. Every call returns the same, because
// http.Server.Serve also closes its listener as soon as Accept fails.
func (l *Listener) Close() error {
	l.ending.Do(func() {
		close(l.ended)
		l.closeErr = l.Listener.Close()
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.open {
		c.closeIfIdle()
	}
	return l.closeErr
}

// Drain waits until the last plain request is answered. When ctx ends, it closes the connections that
// are left and returns the context's error.
func (l *Listener) Drain(ctx context.Context) error {
	drained := make(chan struct{})
	go func() {
		l.served.Wait()
		close(drained)
	}()
	select {
	case <-drained:
		return nil
	case <-ctx.Done():
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for c := range l.open {
		_ = c.Close()
	}
	return ctx.Err()
}

// accept serves connections until the listener is closed. The server gets every error, and pauses
// before it takes the next one.
func (l *Listener) accept() {
	for !l.isClosed() {
		on, err := l.Listener.Accept()
		if err != nil {
			l.hand(accepted{err: err})
			continue
		}
		l.served.Go(func() { newConn(l, on).serve() })
	}
}

// hand gives the server a connection or an error, and returns false if the listener is closed.
func (l *Listener) hand(a accepted) bool {
	select {
	case l.handed <- a:
		return true
	case <-l.ended:
		return false
	}
}

func (l *Listener) isClosed() bool {
	select {
	case <-l.ended:
		return true
	default:
		return false
	}
}

func (l *Listener) add(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open[c] = struct{}{}
}

func (l *Listener) remove(c *conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.open, c)
}
