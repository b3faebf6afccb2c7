package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
)

// Silence collects the errors of calls to other nodes that got no response, so that an error message can list them.
// It is safe for concurrent use.
type Silence struct {
	mu  sync.Mutex
	why []string
	// hasHangUp is set once an address has accepted a connection, and closed it.
	hasHangUp bool
}

// Add records the error of a call to an address.
func (s *Silence) Add(address string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.why = append(s.why, address+": "+reasonOf(err))
	s.hasHangUp = s.hasHangUp || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}

// HasHangUp reports whether an address has closed the connection without a response, as Config.IsClosed makes it do.
func (s *Silence) HasHangUp() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hasHangUp
}

// String returns the addresses and their errors as a suffix for another message, or "" if there are none.
func (s *Silence) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.why) == 0 {
		return ""
	}
	slices.Sort(s.why)
	return " (no answer from " + strings.Join(s.why, "; ") + ")"
}

// reasonOf returns a short cause of a failed call. It omits ports and times, so that repeated failures have
// the same text.
func reasonOf(err error) string {
	var (
		refused *Refusal
		name    *net.DNSError
		expired x509.CertificateInvalidError
		unknown x509.UnknownAuthorityError
		call    *net.OpError
	)
	switch {
	case errors.As(err, &refused):
		return refused.Message
	case errors.As(err, &name) && name.IsNotFound:
		return name.Err
	case errors.As(err, &name):
		return "DNS does not answer"
	case errors.Is(err, errKeyProof):
		return errKeyProof.Error()
	case errors.As(err, &expired) && expired.Reason == x509.Expired:
		return "its certificate has expired, or a clock is wrong"
	case errors.As(err, &unknown):
		return "its certificate is not from an authority of --cluster-tls-ca"
	case errors.As(err, &call) && call.Op == "remote error":
		return "it refuses this node: " + call.Err.Error()
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return "timeout"
	case errors.Is(err, io.EOF):
		return "it closes the connection"
	}
	for cause := err; cause != nil; cause = errors.Unwrap(cause) {
		err = cause
	}
	return err.Error()
}
