// Package connlimit bounds the connections of an HTTP port. At the limit, it closes idle connections to
// admit new ones.
package connlimit

import (
	"cmp"
	"errors"
	"net"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Config has the limits of a port. Only Max is required.
type Config struct {
	// Max is the maximum number of connections in total, and PerSource the maximum per source.
	Max, PerSource int
	// Source returns the key by which PerSource counts a connection, or "" to exempt the connection.
	Source func(net.Conn) string
	// Refused is called for each connection beyond PerSource. It is required if Source is set.
	Refused func(source string)
	// Count is called with 1 for each connection that the port admits, and with -1 at its end.
	Count func(change float64)
}

// limitedListener bounds the connections of a port, in total and per source. It closes a new connection
// at once if its source is at its limit. If the port is full, it evicts idle connections of the source
// that has the most, so that a silent client cannot fill the port. If none is idle, new connections
// wait.
type limitedListener struct {
	net.Listener
	cfg Config

	slotFreed sync.Cond // uses mu; signals that a slot may be free
	mu        sync.Mutex
	open      map[*limitedConn]struct{}
	sources   map[string]int
	closed    bool
	waiting   atomic.Bool // a new connection waits for a slot
}

// limitedConn is a connection that counts against the limits until it is closed.
type limitedConn struct {
	net.Conn
	listener *limitedListener
	// source identifies the client for the limit on connections per client. It is "" if the connection is exempt.
	source    string
	idleSince atomic.Int64 // Unix time in nanoseconds; 0 during a request
}

// Listen returns a listener with limits. Set NoteState as the ConnState of its http.Server.
func Listen(l net.Listener, cfg Config) net.Listener {
	if cfg.Count == nil {
		cfg.Count = func(float64) {}
	}

	limited := &limitedListener{Listener: l, cfg: cfg, open: map[*limitedConn]struct{}{}, sources: map[string]int{}}
	limited.slotFreed.L = &limited.mu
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
		admitted, err := l.admitConn(c)
		if admitted {
			return c, nil
		}
		_ = conn.Close()
		if err != nil {
			return nil, err
		}
	}
}

// admitConn counts a new connection. If the port is full, it evicts idle connections or waits. It
// returns false if the source is at its limit, and an error if the listener is closed.
func (l *limitedListener) admitConn(c *limitedConn) (bool, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c.source != "" && l.sources[c.source] >= l.cfg.PerSource {
		l.cfg.Refused(c.source)
		return false, nil
	}
	for len(l.open) >= l.cfg.Max && !l.closed {
		// Set the flag before looking for idle connections to close, so that a connection that becomes idle
		// afterwards sees it and wakes this goroutine.
		l.waiting.Store(true)
		if !l.evictIdle() {
			l.slotFreed.Wait()
		}
	}
	l.waiting.Store(false)
	if l.closed {
		return false, net.ErrClosed
	}
	l.open[c] = struct{}{}
	l.cfg.Count(1)
	if c.source != "" {
		l.sources[c.source]++
	}
	return true, nil
}

// When the port is full, one eviction closes idle connections up to 1/evictDivisor of the connection limit. So the
// listener need not search for idle connections for each new one.
const evictDivisor = 64

// evictIdle closes idle connections of the source that has the most, the longest idle first. It returns
// false if no connection is idle.
func (l *limitedListener) evictIdle() bool {
	type idleConn struct {
		*limitedConn
		since int64
	}
	idle := map[string][]idleConn{}
	var most []idleConn
	for c := range l.open {
		since := c.idleSince.Load()
		if since == 0 {
			continue
		}
		idle[c.source] = append(idle[c.source], idleConn{c, since})
		if len(idle[c.source]) > len(most) {
			most = idle[c.source]
		}
	}

	slices.SortFunc(most, func(a, b idleConn) int { return cmp.Compare(a.since, b.since) })
	for _, c := range most[:min(len(most), max(1, l.cfg.Max/evictDivisor))] {
		if c.idleSince.Load() == c.since { // otherwise, a request has begun meanwhile
			l.releaseConn(c.limitedConn)
			_ = c.Conn.Close()
		}
	}
	return len(most) > 0
}

// releaseConn stops counting a connection. The caller holds the lock.
func (l *limitedListener) releaseConn(c *limitedConn) {
	if _, open := l.open[c]; !open {
		return
	}
	delete(l.open, c)
	l.cfg.Count(-1)
	if c.source != "" {
		if l.sources[c.source]--; l.sources[c.source] == 0 {
			delete(l.sources, c.source)
		}
	}
	l.slotFreed.Broadcast()
}

func (l *limitedListener) Close() error {
	err := l.Listener.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	l.slotFreed.Broadcast()
	return err
}

// NetConn returns the wrapped connection.
func (c *limitedConn) NetConn() net.Conn { return c.Conn }

// CloseWrite ends the sending side. net/http calls it before it drops a request that is still arriving, so that
// the client reads the refusal instead of failing at the reset.
func (c *limitedConn) CloseWrite() error {
	half, ok := c.Conn.(interface{ CloseWrite() error })
	if !ok {
		return errors.ErrUnsupported
	}
	return half.CloseWrite()
}

func (c *limitedConn) Close() error {
	c.listener.mu.Lock()
	c.listener.releaseConn(c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}

// NoteState records whether a connection is idle. Use it as http.Server.ConnState. It runs twice per
// request, and takes no lock unless a new connection waits for a slot.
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
			c.listener.slotFreed.Broadcast()
			c.listener.mu.Unlock()
		}
	}
}
