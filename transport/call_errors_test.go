package transport

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// The reasons name neither ports nor times, which differ from one attempt to the next.
func TestSilence(t *testing.T) {
	var s Silence
	require.Empty(t, s.String())
	local, remote := &net.TCPAddr{Port: 1234}, &net.TCPAddr{Port: 7080}
	for _, c := range []struct {
		err  error
		want string
	}{
		{&net.OpError{Op: "dial", Net: "tcp", Addr: remote, Err: syscall.ECONNREFUSED}, "connection refused"},
		{&net.OpError{Op: "read", Net: "tcp", Source: local, Addr: remote, Err: syscall.ECONNRESET}, "connection reset by peer"},
		{&net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Err: "no such host", Name: "n2", Server: "192.0.2.1:53", IsNotFound: true}}, "no such host"},
		{&net.OpError{Op: "dial", Net: "tcp", Err: &net.DNSError{Err: "read udp 192.0.2.2:41234->192.0.2.1:53: i/o timeout", Name: "n2"}}, "DNS does not answer"},
		{&net.OpError{Op: "remote error", Err: errors.New("tls: expired certificate")}, "it refuses this node: tls: expired certificate"},
		{fmt.Errorf("%w (%w)", errKeyProof, syscall.ECONNRESET), errKeyProof.Error()},
		{x509.CertificateInvalidError{Reason: x509.Expired, Detail: "current time ..."}, "its certificate has expired, or a clock is wrong"},
		{x509.UnknownAuthorityError{}, "its certificate is not from an authority of --cluster-tls-ca"},
		{errors.Join(context.DeadlineExceeded, syscall.EPIPE), "timeout"},
		{&Refusal{Message: "this node belongs to another cluster"}, "this node belongs to another cluster"},
	} {
		require.Equal(t, c.want, reasonOf(&CallError{Address: "n2:7080", Err: c.err}))
	}
	s.Add("n3:7080", syscall.ECONNREFUSED)
	s.Add("n2:7080", syscall.EPIPE)
	require.Equal(t, " (no answer from n2:7080: broken pipe; n3:7080: connection refused)", s.String())
}
