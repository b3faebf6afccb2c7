package transport

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// CallError is the error of a call that got no response.
type CallError struct {
	// Address is the address that was called.
	Address string
	// Sent is set if a part of the request was written, so the peer may have acted on it. Otherwise the peer
	// has done nothing.
	Sent bool
	// Err is the cause; a *Refusal where the peer refused the handshake.
	Err error
}

func (e *CallError) Error() string {
	if e.Sent {
		return fmt.Sprintf("call to %s: no answer: %v", e.Address, e.Err)
	}
	return fmt.Sprintf("call to %s: not sent: %v", e.Address, e.Err)
}

func (e *CallError) Unwrap() error { return e.Err }

// Call makes one internal call to the node at address, a host:port, and returns the peer's code and body.
// It returns a *CallError if there was no response within ctx and Config.CallTimeout.
func (t *Transport) Call(ctx context.Context, address string, method byte, body []byte) (command.Code, []byte, error) {
	return t.CallServer(ctx, "", address, method, body)
}

// CallServer makes one internal call to the node with the given server id at address, and returns the peer's code
// and body. If another server is at the address, the call is not sent. An empty id accepts any node. It returns a
// *CallError if there was no response.
func (t *Transport) CallServer(ctx context.Context, serverID, address string, method byte, body []byte) (command.Code, []byte, error) {
	if len(body) > t.cfg.MaxFrame-requestHead {
		return 0, nil, &CallError{Address: address, Err: fmt.Errorf("request of %d bytes: %w", len(body), errTooLarge)}
	}
	ctx, cancel := context.WithTimeout(ctx, t.cfg.CallTimeout)
	defer cancel()
	defer context.AfterFunc(t.ctx, cancel)()

	p := t.pools.poolFor(poolKey(serverID, address), t.cfg.MaxPerPeer)
	c, err := t.acquireConn(ctx, p, serverID, address)
	if err == nil && t.cfg.Methods[method].OwnCluster && t.isUnconfirmed(c.Conn) {
		p.releaseConn(c, 0)
		err = errNoCluster
	}
	if err != nil {
		t.metrics.calls.WithLabelValues(t.methodName(method), "not_sent").Inc()
		return 0, nil, &CallError{Address: address, Err: err}
	}
	start := time.Now()
	code, response, reusable, err := t.exchangeFrames(ctx, c.Conn, method, body)
	if !errors.Is(err, context.Canceled) { // a call that the caller canceled is no evidence of the peer's health
		t.cfg.Observe(Contact{ServerID: serverID, Address: address, Method: method, RoundTrip: time.Since(start), Err: err})
	}
	if err != nil {
		p.releaseConn(c, 0)
		// If a pooled connection fails, the peer has likely gone, so close the other idle connections too. The failure
		// of a new connection does not show that, because its dial may have used up the caller's time.
		if !c.idleSince.IsZero() {
			p.closeIdle()
		}
		t.metrics.calls.WithLabelValues(t.methodName(method), "unknown").Inc()
		return 0, nil, &CallError{Address: address, Sent: true, Err: err}
	}
	t.releaseConn(p, c, reusable)
	t.metrics.calls.WithLabelValues(t.methodName(method), "answered").Inc()
	return code, response, nil
}

// isUnconfirmed reports whether this node has a cluster, and the peer of a dialled connection had none. Such a
// connection is not reused, because the peer may join any cluster.
func (t *Transport) isUnconfirmed(c net.Conn) bool {
	own := t.Cluster()
	return own != ClusterID{} && confirmedCluster(c) != own
}

func (t *Transport) methodName(method byte) string {
	if m, ok := t.cfg.Methods[method]; ok {
		return m.Name
	}
	return "other"
}

// Meet dials the server with an id at an address, and returns the identity that the server has proved. It
// never uses an existing connection, and keeps the new one for later calls.
func (t *Transport) Meet(ctx context.Context, serverID, address string) (Peer, error) {
	p := t.pools.poolFor(poolKey(serverID, address), t.cfg.MaxPerPeer)
	if err := p.reserveSlot(ctx); err != nil {
		return Peer{}, err
	}
	c, err := t.dialFor(ctx, p, serverID, address)
	if err != nil {
		return Peer{}, err
	}
	defer t.releaseConn(p, c, true)
	return t.describePeer(hello{cluster: t.Cluster(), from: serverID}, c.Conn), nil
}

// acquireConn waits for a free slot in the pool, and returns an idle connection or dials a new one.
func (t *Transport) acquireConn(ctx context.Context, p *pool, serverID, address string) (pooledConn, error) {
	if err := p.reserveSlot(ctx); err != nil {
		return pooledConn{}, err
	}
	if c, ok := p.takeIdle(t.cfg.IdleTimeout); ok {
		return c, nil
	}
	return t.dialFor(ctx, p, serverID, address)
}

// dialFor makes a connection for a reserved slot of a pool, and frees the slot if that fails. If ctx
// ends first, the dial continues and its connection enters the pool. Otherwise a caller with less
// time than a dial takes would never reach a distant peer.
func (t *Transport) dialFor(ctx context.Context, p *pool, serverID, address string) (pooledConn, error) {
	type outcome struct {
		c   pooledConn
		err error
	}
	done := make(chan outcome)
	started := t.startTask(func() {
		o := outcome{c: pooledConn{generation: t.pools.generation.Load()}}
		if o.c.Conn, o.err = t.dial(t.ctx, kindInternal, address, serverID); o.err != nil {
			<-p.slots
		} else if serverID == "" && isName(address) {
			o.c.expires = time.Now().Add(nameLifetime)
		}
		select {
		case done <- o:
		case <-ctx.Done():
			if o.err == nil {
				t.releaseConn(p, o.c, true)
			}
		}
	})
	if !started {
		<-p.slots
		return pooledConn{}, errClosed
	}
	select {
	case o := <-done:
		return o.c, o.err
	case <-ctx.Done():
		return pooledConn{}, ctx.Err()
	}
}

// releaseConn frees the slot of a connection, and keeps the connection if it is reusable.
func (t *Transport) releaseConn(p *pool, c pooledConn, reusable bool) {
	if reusable && c.generation == t.pools.generation.Load() && !t.isUnconfirmed(c.Conn) {
		p.releaseConn(c, t.cfg.MaxIdle)
	} else {
		p.releaseConn(c, 0)
	}
}

// exchangeFrames sends one request and reads its response. It also reports whether the connection can be
// reused, which it cannot if ctx has ended or the peer has responded with CodeNotReady. In the latter case, a
// new handshake may present a new server id or certificate, which the peer may accept.
func (t *Transport) exchangeFrames(ctx context.Context, c net.Conn, method byte, body []byte) (command.Code, []byte, bool, error) {
	deadline, _ := ctx.Deadline()
	_ = c.SetDeadline(deadline)
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	code, response, err := roundTrip(c, request{method: method, timeout: time.Until(deadline), body: body}, t.cfg.MaxFrame)
	reusable := stop() && code != command.CodeNotReady
	if err != nil && ctx.Err() != nil {
		err = errors.Join(ctx.Err(), err)
	}
	return code, response, reusable, err
}

func roundTrip(c net.Conn, q request, limit int) (command.Code, []byte, error) {
	if err := writeRequest(c, q); err != nil {
		return 0, nil, err
	}
	return readReply(c, limit)
}
