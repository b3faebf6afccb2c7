// Package testdns is a small DNS server for tests.
package testdns

import (
	"context"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/dns/dnsmessage"
)

// Server answers questions for the records that the test has set: A, AAAA and SRV. It is safe for concurrent use.
type Server struct {
	socket net.PacketConn

	mu      sync.Mutex
	records map[string][]dnsmessage.ResourceBody // by name, without the last dot
	broken  bool
}

// Start starts a server on a loopback port. It ends with the test.
func Start(t testing.TB) *Server {
	t.Helper()
	socket, err := new(net.ListenConfig).ListenPacket(t.Context(), "udp", "127.0.0.1:0")
	require.NoError(t, err)
	s := &Server{socket: socket, records: map[string][]dnsmessage.ResourceBody{}}
	var serving sync.WaitGroup
	serving.Go(s.serve)
	t.Cleanup(func() {
		_ = socket.Close()
		serving.Wait()
	})
	return s
}

// Resolver returns a resolver that asks this server and no other.
func (s *Server) Resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "udp", s.socket.LocalAddr().String())
	}}
}

// SetHost replaces the addresses of a host.
func (s *Server) SetHost(host string, ips ...string) {
	records := make([]dnsmessage.ResourceBody, len(ips))
	for i, text := range ips {
		if ip := netip.MustParseAddr(text); ip.Is4() {
			records[i] = &dnsmessage.AResource{A: ip.As4()}
		} else {
			records[i] = &dnsmessage.AAAAResource{AAAA: ip.As16()}
		}
	}
	s.set(host, records)
}

// SetService replaces the targets of a service, each host:port.
func (s *Server) SetService(t testing.TB, service string, targets ...string) {
	t.Helper()
	records := make([]dnsmessage.ResourceBody, len(targets))
	for i, target := range targets {
		host, text, err := net.SplitHostPort(target)
		require.NoError(t, err)
		port, err := strconv.ParseUint(text, 10, 16)
		require.NoError(t, err)
		records[i] = &dnsmessage.SRVResource{Target: dnsmessage.MustNewName(host + "."), Port: uint16(port)}
	}
	s.set(service, records)
}

// Break makes the server fail every question, or answer again.
func (s *Server) Break(broken bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.broken = broken
}

func (s *Server) set(name string, records []dnsmessage.ResourceBody) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records[name] = records
}

func (s *Server) serve() {
	packet := make([]byte, 1500)
	for {
		n, from, err := s.socket.ReadFrom(packet)
		if err != nil {
			return
		}
		var asked dnsmessage.Message
		if asked.Unpack(packet[:n]) != nil || len(asked.Questions) != 1 {
			continue
		}
		answer := s.answer(asked)
		if b, err := answer.Pack(); err == nil {
			_, _ = s.socket.WriteTo(b, from)
		}
	}
}

func (s *Server) answer(asked dnsmessage.Message) dnsmessage.Message {
	question := asked.Questions[0]
	s.mu.Lock()
	records, broken := s.records[strings.TrimSuffix(question.Name.String(), ".")], s.broken
	s.mu.Unlock()
	answer := dnsmessage.Message{
		Header:    dnsmessage.Header{ID: asked.ID, Response: true, Authoritative: true, RecursionDesired: asked.RecursionDesired, RecursionAvailable: true},
		Questions: asked.Questions,
	}
	switch {
	case broken:
		answer.RCode = dnsmessage.RCodeServerFailure
		return answer
	case len(records) == 0:
		answer.RCode = dnsmessage.RCodeNameError
		return answer
	}
	for _, body := range records {
		if kind := typeOf(body); kind == question.Type {
			header := dnsmessage.ResourceHeader{Name: question.Name, Type: kind, Class: dnsmessage.ClassINET}
			answer.Answers = append(answer.Answers, dnsmessage.Resource{Header: header, Body: body})
		}
	}
	return answer
}

func typeOf(body dnsmessage.ResourceBody) dnsmessage.Type {
	switch body.(type) {
	case *dnsmessage.AResource:
		return dnsmessage.TypeA
	case *dnsmessage.AAAAResource:
		return dnsmessage.TypeAAAA
	default:
		return dnsmessage.TypeSRV
	}
}
