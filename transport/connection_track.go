package transport

import (
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

func (c *trackedConn) setKey(k clusterKey) { c.key.Store(&k.id) }

// usesRemovedKey reports whether the connection was authenticated with a cluster key that is not among keys.
func (c *trackedConn) usesRemovedKey(keys []clusterKey) bool {
	id := c.key.Load()
	return id != nil && !slices.ContainsFunc(keys, func(k clusterKey) bool { return k.id == *id })
}

// trackedConn is a connection that removes itself from the transport's table of open connections when it is closed.
type trackedConn struct {
	net.Conn
	source  string                   // the peer's IP address, if the connection is inbound
	member  bool                     // the connection is inbound, and from a member
	key     atomic.Pointer[[32]byte] // the digest of the cluster key that authenticated the connection
	cluster ClusterID                // the cluster that the peer has confirmed, if this node dialled the connection
	once    sync.Once
	release func()
}

// confirmedCluster returns the cluster that the peer of a dialled connection has confirmed, or zero.
func confirmedCluster(c net.Conn) ClusterID {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	if tracked, ok := c.(*trackedConn); ok {
		return tracked.cluster
	}
	return ClusterID{}
}

func (c *trackedConn) Close() error {
	err := c.Conn.Close()
	c.once.Do(c.release)
	return err
}

var (
	errClosed    = errors.New("transport is closed")
	errNoCluster = errors.New("the peer has not confirmed that it belongs to this cluster")
	errTooLarge  = errors.New("larger than a frame may be")
)

// trackConn registers an open connection, so that Close closes it. An inbound connection counts as a guest until
// its peer proves to be a member, and may evict the oldest guest.
func (t *Transport) trackConn(c net.Conn, inbound bool) (*trackedConn, error) {
	tc := &trackedConn{Conn: c}
	tc.release = func() { t.untrackConn(tc, inbound) }
	t.mu.Lock()
	if t.closed {
		t.mu.Unlock()
		return nil, errClosed
	}
	t.conns[tc] = struct{}{}
	var evicted *trackedConn
	if inbound {
		t.inbound++
		tc.source = sourceOf(c)
		evicted = t.guests.add(tc)
	}
	t.mu.Unlock()
	if evicted != nil {
		t.metrics.refused.WithLabelValues("unproven").Inc()
		_ = evicted.Close()
	}
	return tc, nil
}

func (t *Transport) untrackConn(c *trackedConn, inbound bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.conns, c)
	if inbound {
		t.inbound--
		t.guests.remove(c)
	}
	if c.member {
		t.members--
	}
}

// promoteGuest moves a connection from the limit for non-members (guests) to the limit for members. It returns
// false if the connection is closed, or if members have too many.
func (t *Transport) promoteGuest(c *trackedConn) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.members >= t.cfg.MaxConns || !t.guests.remove(c) {
		return false
	}
	c.member = true
	t.members++
	return true
}
