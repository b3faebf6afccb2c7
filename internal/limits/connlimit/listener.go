// Package connlimit bounds the connections of an HTTP port. Idle connections make room for new ones.
package connlimit

import (
	"cmp"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Config has the limits of a port. Only Max is required.
type Config struct {
	// Max is the maximum number of connections, PerSource that of one source.
	Max, PerSource int
	// Source returns the source that a connection counts for, or "" for none.
	Source func(net.Conn) string
	// Refused is called for each connection beyond PerSource. Source requires it.
	Refused func()
}

// limitedListener bounds the connections of a port, in all and for each source. A source that has
// its share already is closed at once. If the port is full, connections on which no request is
// under way make room, those of the source with the most of them first: a client cannot fill the
// port by being silent. Without any, new connections wait.
type limitedListener struct {
	net.Listener
	cfg Config

	room    sync.Cond // of mu
	mu      sync.Mutex
	open    map[*limitedConn]struct{}
	sources map[string]int
	closed  bool
	waiting atomic.Bool // a connection waits for room
}

// limitedConn is a connection that counts.
type limitedConn struct {
	net.Conn
	listener  *limitedListener
	source    string       // "" if it has no share
	idleSince atomic.Int64 // in nanoseconds, 0 while a request is under way
}

// Listen returns a listener with limits. Set NoteState as the ConnState of its http.Server.
func Listen(l net.Listener, cfg Config) net.Listener {
	limited := &limitedListener{Listener: l, cfg: cfg, open: map[*limitedConn]struct{}{}, sources: map[string]int{}}
	limited.room.L = &limited.mu
	return limited
}

func (l *limitedListener) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		c := &limitedConn{Conn: conn, listener: l}
		if l.cfg.Source != nil {
			c.source = l.cfg.Source(conn)
		}
		c.idleSince.Store(time.Now().UnixNano())
		admitted, err := l.admit(c)
		if admitted {
			return c, nil
		}
		_ = conn.Close()
		if err != nil {
			return nil, err
		}
	}
}

// admit counts a connection, for which it makes room or waits. It returns false if its source has
// its share, and an error if the listener is closed.
func (l *limitedListener) admit(c *limitedConn) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.source != "" && l.sources[c.source] >= l.cfg.PerSource {
		l.cfg.Refused()
		return false, nil
	}
	for len(l.open) >= l.cfg.Max && !l.closed {
		l.waiting.Store(true) // before the look: a connection that gets idle after it wakes this one
		if !l.evict() {
			l.room.Wait()
		}
	}
	l.waiting.Store(false)
	if l.closed {
		return false, net.ErrClosed
	}
	l.open[c] = struct{}{}
	if c.source != "" {
		l.sources[c.source]++
	}
	return true, nil
}

// evictShare is the part of the places that is made free at one time at most, so that a full port
// is not searched for each connection.
const evictShare = 64

// evict closes idle connections of the source that has the most of them, the longest idle first. It
// returns false if there is none.
func (l *limitedListener) evict() bool {
	idle := map[string][]*limitedConn{}
	var most []*limitedConn
	for c := range l.open {
		if c.idleSince.Load() != 0 {
			all := append(idle[c.source], c)
			if idle[c.source] = all; len(all) > len(most) {
				most = all
			}
		}
	}
	slices.SortFunc(most, func(a, b *limitedConn) int { return cmp.Compare(a.idleSince.Load(), b.idleSince.Load()) })
	for _, c := range most[:min(len(most), max(1, l.cfg.Max/evictShare))] {
		l.remove(c)
		_ = c.Conn.Close()
	}
	return len(most) > 0
}

// remove uncounts a connection. The caller holds the lock.
func (l *limitedListener) remove(c *limitedConn) {
	if _, open := l.open[c]; !open {
		return
	}
	delete(l.open, c)
	if c.source != "" {
		if l.sources[c.source]--; l.sources[c.source] == 0 {
			delete(l.sources, c.source)
		}
	}
	l.room.Broadcast()
}

func (l *limitedListener) Close() error {
	err := l.Listener.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.room.Broadcast()
	return err
}

// NetConn returns the connection that is limited.
func (c *limitedConn) NetConn() net.Conn { return c.Conn }

func (c *limitedConn) Close() error {
	c.listener.mu.Lock()
	c.listener.remove(c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}

// NoteState is the hook of http.Server. It runs twice for each request and takes no lock, unless a
// connection waits for room.
func NoteState(conn net.Conn, state http.ConnState) {
	c, ok := conn.(*limitedConn)
	for !ok {
		over, isOver := conn.(interface{ NetConn() net.Conn })
		if !isOver {
			return
		}
		conn = over.NetConn()
		c, ok = conn.(*limitedConn)
	}
	switch state {
	case http.StateActive:
		c.idleSince.Store(0)
	case http.StateIdle:
		c.idleSince.Store(time.Now().UnixNano())
		if c.listener.waiting.Load() {
			c.listener.mu.Lock()
			c.listener.room.Broadcast()
			c.listener.mu.Unlock()
		}
	}
}
