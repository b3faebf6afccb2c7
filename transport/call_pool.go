package transport

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// nameLifetime limits how long a connection is reused if it was dialled by DNS name, without a server id that the
// peer must have. The name may later point to another node. A shorter time costs more dials.
const nameLifetime = 5 * time.Second

// isName reports whether the host of an address has to be looked up.
func isName(address string) bool {
	_, err := netip.ParseAddrPort(address)
	return err != nil
}

// poolKey returns the map key of the pool of connections to the server with the given id at address. An empty id
// stands for whichever node is at that address.
func poolKey(serverID, address string) string {
	if serverID == "" {
		return address
	}
	return serverID + "/" + address
}

// pools holds the connection pools for calls to other nodes, one per combination of server id and address.
type pools struct {
	idleTimeout time.Duration
	// generation is incremented when this node's certificate changes, or the ids with which it introduces itself on
	// a new connection. Connections that were being dialled or used at that moment are not returned to the pool.
	generation atomic.Uint64

	mu     sync.Mutex
	byPeer map[string]*pool
}

func (p *pools) poolFor(key string, size int) *pool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byPeer[key] == nil {
		p.sweepLocked()
		p.byPeer[key] = &pool{slots: make(chan struct{}, size)}
	}
	p.byPeer[key].used = time.Now()
	return p.byPeer[key]
}

// sweepLocked removes unused pools, so that peers that move do not make the table grow.
func (p *pools) sweepLocked() {
	for key, one := range p.byPeer {
		if time.Since(one.used) > 2*p.idleTimeout && len(one.slots) == 0 {
			one.closeIdle()
			delete(p.byPeer, key)
		}
	}
}

func (p *pools) closeIdle() {
	p.generation.Add(1)
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.byPeer {
		one.closeIdle()
	}
}

type pool struct {
	slots chan struct{} // semaphore for the connections that are in use or being dialled
	used  time.Time     // time of the last use; guarded by the mutex of pools

	mu   sync.Mutex
	idle []pooledConn
}

type pooledConn struct {
	net.Conn
	// generation is the value of pools.generation when the dial began. If it has changed since, so has this node's
	// certificate or identity, and the connection is not reused.
	generation uint64
	expires    time.Time // time after which the connection is not reused; zero for no limit
	idleSince  time.Time
}

// reserveSlot waits until the pool is below its limit of connections in use, and counts one more.
func (p *pool) reserveSlot(ctx context.Context) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	select {
	case p.slots <- struct{}{}:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// takeIdle returns the idle connection that was used last. It closes those that have expired, that were
// idle for too long, or that the peer has closed.
func (p *pool) takeIdle(limit time.Duration) (pooledConn, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	p.idle = slices.DeleteFunc(p.idle, func(c pooledConn) bool {
		old := now.Sub(c.idleSince) > limit || !c.expires.IsZero() && now.After(c.expires)
		if old {
			_ = c.Close()
		}
		return old
	})
	for n := len(p.idle); n > 0; n-- {
		c := p.idle[n-1]
		p.idle = p.idle[:n-1]
		if isOpen(c.Conn) {
			return c, true
		}
		_ = c.Close()
	}
	return pooledConn{}, false
}

// releaseConn ends the use of a connection, so that it no longer counts against the pool's limit. It keeps the
// connection for reuse if fewer than maxIdle are idle, and closes it otherwise.
func (p *pool) releaseConn(c pooledConn, maxIdle int) {
	p.mu.Lock()
	keep := len(p.idle) < maxIdle
	if keep {
		c.idleSince = time.Now()
		p.idle = append(p.idle, c)
	}
	p.mu.Unlock()
	if !keep {
		_ = c.Close()
	}
	<-p.slots
}

func (p *pool) closeIdle() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range p.idle {
		_ = c.Close()
	}
	p.idle = nil
}
