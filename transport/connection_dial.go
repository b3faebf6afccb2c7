package transport

import (
	"context"
	"errors"
	"net"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// dial connects to address, where it expects the server whose id is the parameter to, and completes the handshake
// for the given kind of connection. It reports the outcome to the callback Config.Observe.
func (t *Transport) dial(ctx context.Context, kind byte, address, to string) (net.Conn, error) {
	c, took, err := t.establishConn(ctx, kind, address, to)
	// Report the outcome of the dial, unless the peer refused for a reason such as "not ready yet". Such a refusal
	// does not show which server is at the address.
	if refused, ok := errors.AsType[*Refusal](err); !ok || refused.fromOtherServer() {
		t.cfg.Observe(Contact{ServerID: to, Address: address, RoundTrip: took, Err: err})
	}
	return c, err
}

// establishConn connects to a peer and completes the handshake. It also returns the round-trip time of the hello,
// the message with which this node introduces itself.
func (t *Transport) establishConn(ctx context.Context, kind byte, address, to string) (net.Conn, time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, t.cfg.DialTimeout)
	defer cancel()
	stop := context.AfterFunc(t.ctx, cancel)
	defer stop()
	if err := t.hookDial(ctx, address); err != nil {
		return nil, 0, err
	}
	d := t.known.dialWithFallback(ctx, to, address, func(ctx context.Context, target string, resolved func()) dialOutcome {
		raw, err := t.connect(ctx, target, resolved)
		if err != nil {
			return dialOutcome{err: err}
		}
		resolved()
		c, took, err := t.completeHandshake(ctx, t.hookConn(address, raw), kind, address, to)
		return dialOutcome{c, took, err}
	})
	return d.conn, d.roundTrip, d.err
}

// hookDial lets Config.Hook refuse or delay a dial.
func (t *Transport) hookDial(ctx context.Context, address string) error {
	if t.cfg.Hook == nil {
		return nil
	}
	return t.cfg.Hook.Dial(ctx, t.cfg.Name, address)
}

// hookConn lets Config.Hook replace a dialled connection.
func (t *Transport) hookConn(address string, raw net.Conn) net.Conn {
	if t.cfg.Hook == nil {
		return raw
	}
	return t.cfg.Hook.Wrap(t.cfg.Name, address, raw)
}

// CheckLink opens a new Raft connection to the server with an id, as an election would, and closes it. It returns a
// short cause if that fails, and otherwise "". It does not report the outcome to Config.Observe.
func (t *Transport) CheckLink(ctx context.Context, serverID, address string) (cause string) {
	c, _, err := t.establishConn(ctx, kindRaft, address, serverID)
	if err != nil {
		return reasonOf(err)
	}
	_ = c.Close()
	return ""
}

// completeHandshake authenticates both ends of a new connection. It closes the connection if that fails.
func (t *Transport) completeHandshake(ctx context.Context, raw net.Conn, kind byte, address, to string) (net.Conn, time.Duration, error) {
	c, err := t.trackConn(raw, false)
	if err != nil {
		_ = raw.Close()
		return nil, 0, err
	}
	secure, took, err := t.sendHello(ctx, c, kind, address, to)
	if err != nil {
		_ = c.Close()
		return nil, 0, markHandshake(err)
	}
	return secure, took, nil
}

// handshakeError is the error of a connection that reached its peer, but on which authentication failed.
type handshakeError struct{ error }

func (e handshakeError) Unwrap() error { return e.error }

func markHandshake(err error) error {
	var refused *Refusal
	if errors.As(err, &refused) || errors.Is(err, context.DeadlineExceeded) || isDisconnect(err) && !errors.Is(err, errKeyProof) {
		return err
	}
	return handshakeError{err}
}

// HandshakeFault returns the cause of a failed call if the network has worked and the handshake has not, as with a
// wrong cluster key or an expired certificate. Otherwise it returns "".
func HandshakeFault(err error) string {
	if failed, ok := errors.AsType[handshakeError](err); ok {
		return failed.Error()
	}
	return ""
}

// connect opens a connection to address. It may call resolved, also concurrently, once the host has been looked up.
func (t *Transport) connect(ctx context.Context, address string, resolved func()) (net.Conn, error) {
	if c, ok := t.cfg.Hook.(Connector); ok {
		return c.Connect(ctx, t.cfg.Name, address)
	}
	dialer := net.Dialer{Resolver: t.cfg.Resolver, KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 5 * time.Second, Count: 3}}
	dialer.Control = func(string, string, syscall.RawConn) error {
		resolved()
		return nil
	}
	return dialer.DialContext(ctx, "tcp", address)
}

func (t *Transport) sendHello(ctx context.Context, c *trackedConn, kind byte, address, to string) (net.Conn, time.Duration, error) {
	stop := context.AfterFunc(ctx, func() { _ = c.SetDeadline(time.Unix(1, 0)) })
	defer stop()
	secure, err := t.secureClient(ctx, c, address, to)
	if err != nil {
		return nil, 0, err
	}
	t.mu.Lock()
	h := hello{kind: kind, version: protocolVersion, cluster: t.cluster, from: t.identity, to: to}
	t.mu.Unlock()
	start := time.Now()
	if err := writeHello(secure, h); err != nil {
		return nil, 0, err
	}
	a, err := readHelloResponse(secure)
	if err != nil {
		return nil, 0, err
	}
	if a.code != command.CodeOK {
		return nil, 0, &Refusal{Code: a.code, Message: a.message}
	}
	took := time.Since(start)
	c.cluster = a.cluster
	if kind == kindInternal && to != "" && a.message != to {
		return nil, 0, &Refusal{Code: command.CodeNotReady, Message: "the peer does not confirm that it is " + to}
	}
	if !stop() {
		return nil, 0, context.Cause(ctx)
	}
	return secure, took, nil
}
