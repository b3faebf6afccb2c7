package transport

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// acceptConns accepts connections until the listener is closed. After an error, it pauses and retries.
func (t *Transport) acceptConns() {
	for {
		raw, err := t.listener.Accept()
		if err != nil {
			if t.ctx.Err() != nil || errors.Is(err, net.ErrClosed) {
				return
			}
			t.cfg.Logger.Error("accept failed", "error", err)
			if timing.Sleep(t.ctx, 100*time.Millisecond) != nil {
				return
			}
			continue
		}
		c, err := t.trackConn(raw, true)
		if err != nil {
			_ = raw.Close()
			continue
		}
		t.running.Go(func() { t.serveConn(c) })
	}
}

// serveConn completes the handshake of an accepted connection, and then serves its calls or passes it to
// Raft.
func (t *Transport) serveConn(c *trackedConn) {
	handed := false
	defer func() {
		if !handed {
			_ = c.Close()
		}
	}()
	if t.cfg.IsClosed != nil && t.cfg.IsClosed() {
		t.logFailedHandshake(c, errSingleServer)
		return
	}

	_ = c.SetDeadline(time.Now().Add(t.cfg.HandshakeTimeout))
	secure, err := t.secureServer(t.ctx, c)
	if err != nil {
		t.logFailedHandshake(c, err)
		return
	}
	h, err := readHello(secure)
	if err != nil {
		if !errors.Is(err, io.EOF) {
			t.metrics.refused.WithLabelValues("handshake").Inc()
			t.cfg.Logger.Debug("no handshake with a peer", "peer", c.RemoteAddr(), "error", err)
		}
		return
	}
	epoch := t.clusterEpoch() // before the cluster ids are compared
	peer := t.describePeer(h, secure)
	layer, a := t.respondToHello(c, h, peer)
	if err := writeHelloResponse(secure, a); err != nil {
		return
	}
	if a.code != command.CodeOK {
		t.metrics.refused.WithLabelValues(refusalLabel(a.code)).Inc()
		t.cfg.Logger.Debug("refused a peer", "peer", h.from, "address", c.RemoteAddr(), "reason", a.message)
		return
	}
	_ = c.SetDeadline(time.Time{})
	if h.kind == kindRaft {
		handed = layer.passToAccept(layer.countConn(secure, h.from))
		return
	}
	t.serveCalls(epoch, secure, c, h)
}

// respondToHello returns the response to a peer's hello. If it accepts a member, the connection no longer counts
// against the limits for non-members.
func (t *Transport) respondToHello(c *trackedConn, h hello, peer Peer) (*RaftLayer, helloResponse) {
	layer, serverID := t.raftLayer()
	member := t.isMember(peer)
	t.noteMissed(h, c.source)
	a := checkHello(h, t.Cluster(), serverID, member)
	if a.code == command.CodeOK && h.kind == kindInternal {
		switch own := t.ownID(); {
		case h.to == "" || h.to == own:
			a.message = h.to
		case member:
			a.code, a.message = command.CodeNotReady, wrongServerMessage(own, h.to)
		// A non-member asked for another server id. Refuse it without revealing this node's own id.
		default:
			a.code, a.message = command.CodeNotReady, wrongServerMessage("another server", h.to)
		}
	}
	if a.code == command.CodeOtherCluster && t.cfg.Foreign != nil {
		t.cfg.Foreign(peer, c.source)
	}
	if a.code == command.CodeOtherCluster && t.cfg.Replaced != nil && t.cfg.Replaced(h.cluster) {
		a.code, a.message = command.CodeReplaced, "the cluster was recovered without you"
	}
	if a.code == command.CodeOK && member && !t.promoteGuest(c) {
		a.code, a.message = command.CodeQueueFull, "too many connections"
	}
	return layer, a
}

func refusalLabel(code command.Code) string {
	switch code {
	case command.CodeOtherCluster, command.CodeReplaced:
		return "other_cluster"
	case command.CodeNotReady:
		return "not_ready"
	case command.CodeQueueFull:
		return "too_many_connections"
	default:
		return "version"
	}
}

// guestIdle is the maximum idle time between two calls on a connection from a peer that is not a member.
const guestIdle = 10 * time.Second

// guestFrame is the maximum size of a request from a non-member. Such peers ask only to join or to form a cluster.
const guestFrame = 64 << 10

// frameLimit returns the maximum size of a peer's request. The limit for guests is low, so that they cannot
// exhaust the node's memory.
func (t *Transport) frameLimit(p Peer) int {
	if t.isMember(p) {
		return t.cfg.MaxFrame
	}
	return min(guestFrame, t.cfg.MaxFrame)
}

// replyTime bounds the writing of a response.
const replyTime = 5 * time.Second

// serveCalls serves the calls of one connection, one after the other. It closes the connection when epoch ends.
func (t *Transport) serveCalls(epoch context.Context, secure net.Conn, c *trackedConn, h hello) {
	defer context.AfterFunc(epoch, func() { _ = c.Close() })()
	for {
		_ = secure.SetDeadline(time.Now().Add(t.idleLimit(c)))
		q, err := readRequest(secure, func() int { return t.frameLimit(t.describePeer(h, secure)) })
		if err != nil {
			return
		}
		// Close the connection if this node no longer has the cluster id or the server id of the handshake.
		if epoch.Err() != nil || h.to != "" && h.to != t.ownID() {
			return
		}
		// Identify the peer again for each call, because the membership may have changed since the hello.
		code, body := t.serveCall(q, t.describePeer(h, secure), c)
		if len(body) > t.cfg.MaxFrame-replyHead {
			t.cfg.Logger.Error("answer is larger than a frame", "method", q.method, "bytes", len(body))
			code, body = command.CodeInternal, nil
		}
		_ = secure.SetDeadline(time.Now().Add(replyTime))
		if err := writeReply(secure, code, body); err != nil {
			return
		}
	}
}

// idleLimit returns how long an accepted connection may stay idle. For a cluster member, it is twice the idle
// timeout of the dialling side, so that nearly always that side closes the connection first.
func (t *Transport) idleLimit(c *trackedConn) time.Duration {
	if !c.member {
		return min(2*t.cfg.IdleTimeout, guestIdle)
	}
	return 2 * t.cfg.IdleTimeout
}

func (t *Transport) serveCall(q request, peer Peer, c *trackedConn) (command.Code, []byte) {
	m, ok := t.cfg.Methods[q.method]
	if !ok {
		return command.CodeUnknownMethod, fmt.Appendf(nil, "no method %d", q.method)
	}
	if !m.Forming {
		if !t.isMember(peer) {
			return command.CodeNotReady, []byte("not a member of this cluster")
		}
		if !c.member && !t.promoteGuest(c) {
			return command.CodeQueueFull, []byte("too many connections")
		}
	}
	ctx, cancel := context.WithTimeout(context.WithValue(t.ctx, peerKey{}, peer), min(q.timeout, t.cfg.CallTimeout))
	defer cancel()
	start := time.Now()
	code, body := m.Handle(ctx, q.body)
	t.metrics.served.WithLabelValues(m.Name).Observe(time.Since(start).Seconds())
	return code, body
}
