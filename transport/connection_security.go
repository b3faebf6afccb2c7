package transport

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// secureServer authenticates the peer of an accepted connection, and returns the connection to use from then
// on.
func (t *Transport) secureServer(ctx context.Context, c *trackedConn) (net.Conn, error) {
	switch {
	case t.cfg.TLS != nil:
		return t.cfg.TLS.secureServer(ctx, c, t.certificates.Current())
	case t.cfg.Key != nil:
		return t.cfg.Key.secureServer(ctx, c)
	default:
		return c, nil
	}
}

// secureClient authenticates the peer of a dialled connection, and returns the connection to use from then on.
// An empty serverID accepts any server at address.
func (t *Transport) secureClient(ctx context.Context, c *trackedConn, address, serverID string) (net.Conn, error) {
	switch {
	case t.cfg.TLS != nil:
		return t.cfg.TLS.secureClient(ctx, c, t.certificates.Current(), address, nodeOf(serverID))
	case t.cfg.Key != nil:
		return t.cfg.Key.secureClient(ctx, c)
	default:
		return c, nil
	}
}

// certificateOf returns the certificate that the peer has presented, or nil if the connection requires none.
func certificateOf(c net.Conn) *x509.Certificate {
	secure, ok := c.(*tls.Conn)
	if !ok {
		return nil
	}
	if shown := secure.ConnectionState().PeerCertificates; len(shown) > 0 {
		return shown[0]
	}
	return nil
}

// logFailedHandshake counts and logs a failed handshake of an accepted connection. A peer that only
// disconnected causes no warning.
func (t *Transport) logFailedHandshake(c *trackedConn, err error) {
	if t.ctx.Err() != nil {
		return
	}
	t.metrics.refused.WithLabelValues("unproven").Inc()
	if isDisconnect(err) {
		t.cfg.Logger.Debug("a peer ended its handshake", "peer", c.source, "error", err)
		return
	}
	t.strangers.warn(t.cfg.Logger, c.source, err)
}

// isDisconnect reports whether an error means that the connection was closed or timed out.
func isDisconnect(err error) bool {
	for _, end := range []error{
		io.EOF, io.ErrUnexpectedEOF, net.ErrClosed, os.ErrDeadlineExceeded, context.Canceled,
		syscall.ECONNRESET, syscall.EPIPE, syscall.ETIMEDOUT,
	} {
		if errors.Is(err, end) {
			return true
		}
	}
	return false
}

// strangerInterval is the minimum interval between warnings about one unauthenticated source.
const strangerInterval = time.Minute

// strangers limits the rate of warnings about peers that fail to authenticate.
type strangers struct {
	mu     sync.Mutex
	warned map[string]time.Time // time of the last warning, by the peer's IP address
}

// warn logs that a source failed to authenticate: as a warning once per strangerInterval, and otherwise at
// debug level.
func (s *strangers) warn(to *slog.Logger, source string, err error) {
	s.mu.Lock()
	now := time.Now()
	level := slog.LevelDebug
	if now.Sub(s.warned[source]) > strangerInterval {
		if s.warned == nil || len(s.warned) >= maxGuests {
			s.warned = map[string]time.Time{}
		}
		s.warned[source], level = now, slog.LevelWarn
	}
	s.mu.Unlock()
	to.Log(context.Background(), level, "a peer did not prove that it belongs to the cluster", "peer", source, "error", err)
}
