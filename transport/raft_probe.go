package transport

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	// probeRounds is the number of overlapping dials of a probe, because TCP repeats a lost SYN only after a second.
	probeRounds = 5
	// probeRedials limits the attempts of one round. The port of a dying process can still accept a connection,
	// which is then reset.
	probeRedials = 3
)

// probe collects the signs of life of one server. It is safe for concurrent use.
type probe struct {
	t                 *Transport
	serverID, address string
	accepted          atomic.Bool // the server's kernel, or a proxy, has accepted a connection
	responded         atomic.Bool // the server's process has sent a byte
}

// Probe dials a server for up to limit, and returns a function that reports whether the server still seems dead.
// Any sign of life ends that for good. If ctx ends before the probe, the server does not seem dead.
//
// If the server's connections have ended, as the caller says, its process must respond, because a proxy accepts
// connections for a dead one too. Otherwise its host need only accept a connection, as it does for a busy process.
func (l *RaftLayer) Probe(ctx context.Context, serverID, address string, ended bool, limit time.Duration) (isDead func() bool) {
	p, heard := &probe{t: l.t, serverID: serverID, address: address}, l.LastHeard(serverID)
	alive := &p.accepted
	if ended {
		alive = &p.responded
	}
	isDead = func() bool { return !alive.Load() && !l.LastHeard(serverID).After(heard) }
	waiting, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	// Count pauses instead of setting a deadline, so that a stall of this node does not look like the server's silence.
	for round := 0; round < probeRounds && isDead(); round++ {
		l.t.startTask(func() {
			// The dial outlives the probe, because the server would count an aborted handshake as a refused connection.
			if p.isRefused(l.t.ctx) && ended {
				stopWaiting()
			}
		})
		if timing.Sleep(waiting, limit/probeRounds) != nil {
			break
		}
	}
	if ctx.Err() != nil {
		return func() bool { return false }
	}
	return isDead
}

// isRefused dials the server, and reports whether its host says that nothing listens at the address.
func (p *probe) isRefused(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, p.t.cfg.DialTimeout)
	defer cancel()
	for attempt := 0; attempt < probeRedials && ctx.Err() == nil && !p.responded.Load(); attempt++ {
		if errors.Is(p.dial(ctx), syscall.ECONNREFUSED) {
			return true
		}
	}
	return false
}

// dial completes one handshake. It uses the IP address that last worked, so that slow DNS does not look like silence.
func (p *probe) dial(ctx context.Context) error {
	t, target := p.t, p.address
	if err := t.hookDial(ctx, p.address); err != nil {
		return err
	}
	if last, known := t.known.byName.Load(p.address); known {
		target = last.(string)
	}
	raw, err := t.connect(ctx, target, func() {})
	if err != nil {
		return err
	}
	p.accepted.Store(true)
	c, _, err := t.completeHandshake(ctx, probeConn{t.hookConn(p.address, raw), p}, kindRaft, p.address, p.serverID)
	if err != nil {
		return err
	}
	return c.Close()
}

// probeConn reports the first byte of a handshake, which a busy server sends long before the last.
type probeConn struct {
	net.Conn
	probe *probe
}

func (c probeConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.probe.responded.Store(true)
	}
	return n, err
}
