package transport

import (
	"bytes"
	"context"
	"crypto/x509"
	"crypto/x509/pkix"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// authority signs certificates of a test.
type authority struct{ *testcert.Authority }

func newAuthority(t *testing.T) *authority {
	t.Helper()
	return &authority{testcert.NewAuthority(t)}
}

// files writes a certificate of the authority, and which authority its holder trusts.
func (a *authority) files(t *testing.T, trusted *authority, ip net.IP) *TLSFiles {
	t.Helper()
	f := a.Issue(t, trusted.Authority, ip.String())
	return &TLSFiles{Cert: f.Cert, Key: f.Key, CA: f.CA}
}

func TestMutualTLS(t *testing.T) {
	ours, theirs := newAuthority(t), newAuthority(t)
	local := net.IPv4(127, 0, 0, 1)
	server := open(t, Config{TLS: ours.files(t, ours, local)}, clusterA)
	cases := []struct {
		name string
		tls  *TLSFiles
		ok   bool
	}{
		{"ours", ours.files(t, ours, local), true},
		{"plain", nil, false},
		{"certificate of another authority", theirs.files(t, ours, local), false},
		{"server of another authority", ours.files(t, theirs, local), false},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			client := open(t, Config{TLS: c.tls}, clusterA)
			code, _, err := client.Call(callTime(t), server.Addr().String(), echo, []byte("x"))
			if c.ok {
				require.NoError(t, err)
				require.Equal(t, command.CodeOK, code)
				return
			}
			require.False(t, sent(t, err), "%v", err)
		})
	}
	elsewhere := open(t, Config{TLS: ours.files(t, ours, net.IPv4(10, 0, 0, 1))}, clusterA)
	client := open(t, Config{TLS: ours.files(t, ours, local)}, clusterA)
	_, _, err := client.Call(callTime(t), elsewhere.Addr().String(), echo, nil)
	require.False(t, sent(t, err), "the certificate is for another address: %v", err)
}

// Certificates are judged by their names in both roles: those of the hosts that are dialled, or of
// the patterns.
func TestCertificateNames(t *testing.T) {
	ours, local := newAuthority(t), net.IPv4(127, 0, 0, 1)
	elsewhere := net.IPv4(10, 1, 2, 3)
	named := func(ip net.IP, names ...string) *TLSFiles {
		f := ours.files(t, ours, ip)
		f.Names = names
		return f
	}
	for name, c := range map[string]struct {
		server net.IP
		names  []string
		ok     bool
	}{
		"its host": {local, nil, true}, "another host": {elsewhere, nil, false},
		"pattern": {elsewhere, []string{"n*.example.org", "10.1.2.*"}, true}, "a star is one part": {elsewhere, []string{"10.*"}, false},
		"pattern or host": {local, []string{"10.1.2.*"}, true}, "neither": {elsewhere, []string{"10.1.3.*"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			server := open(t, Config{TLS: named(c.server)}, clusterA)
			client := open(t, Config{TLS: named(local, c.names...)}, clusterA)
			_, _, err := client.Call(callTime(t), server.Addr().String(), echo, nil)
			if c.ok {
				require.NoError(t, err)
				return
			}
			require.False(t, sent(t, err), "%v", err)
		})
	}

	// The server learns whose certificate the client has.
	peers := make(chan Peer, 1)
	methods := testMethods()
	methods[echo] = Method{Name: "echo", Forming: true, Handle: func(ctx context.Context, _ []byte) (command.Code, []byte) {
		peers <- PeerOf(ctx)
		return command.CodeOK, nil
	}}
	server := open(t, Config{TLS: named(local, "{node}.2.3.*"), Methods: methods}, clusterA)
	client := open(t, Config{TLS: named(net.IPv4(1, 2, 3, 4)), Name: "1@a"}, clusterA)
	_, _, err := client.Call(callTime(t), server.Addr().String(), echo, nil)
	require.NoError(t, err)
	peer := <-peers
	require.True(t, peer.Is("1@a"))
	require.True(t, peer.Covers("1.2.3.4:7080", "n"), "its host")
	require.False(t, peer.Covers("1.2.3.5:7080", "n"), "another host")
	require.True(t, peer.Covers("1.2.3.5:7080", "1"), "the name of node 1")
}

// Damaged and half-written files change nothing: new connections show and accept what the last good ones
// held. A node does not start with them.
func TestDamagedCertificatesChangeNothing(t *testing.T) {
	ours, local := newAuthority(t), net.IPv4(127, 0, 0, 1)
	var log bytes.Buffer // read when the transport has closed
	files := ours.files(t, ours, local)
	node := open(t, Config{TLS: files, Logger: slog.New(slog.NewTextHandler(&log, nil))}, clusterA)
	other := open(t, Config{TLS: ours.files(t, ours, local)}, clusterA)
	talk := func() {
		for _, ends := range [][2]*Transport{{node, other}, {other, node}} {
			ends[0].DropIdle()
			_, _, err := ends[0].Call(callTime(t), ends[1].Addr().String(), echo, nil)
			require.NoError(t, err)
		}
	}
	talk()
	for _, name := range []string{files.Cert, files.Key, files.CA} {
		whole, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, damaged := range [][]byte{whole[:100], {}, append(slices.Clone(whole), whole[:100]...)} {
			require.NoError(t, os.WriteFile(name, damaged, 0o600))
			talk()
			if len(damaged) <= 100 {
				_, err = New(Config{Listen: "127.0.0.1:0", TLS: &TLSFiles{Cert: files.Cert, Key: files.Key, CA: files.CA}})
				require.ErrorContains(t, err, filepath.Dir(name))
			}
		}
		require.NoError(t, os.Remove(name))
		talk()
		require.NoError(t, os.WriteFile(name, whole, 0o600))
	}
	ours.Reissue(t, testcert.Files{Cert: files.Cert, Key: files.Key, CA: files.CA}, "10.0.0.1")
	_, _, err := open(t, Config{TLS: ours.files(t, ours, local)}, clusterA).Call(callTime(t), node.Addr().String(), echo, nil)
	require.ErrorContains(t, err, "10.0.0.1", "the renewed certificate is shown")
	require.NoError(t, node.Close())
	require.Contains(t, log.String(), "the old ones stay")
}

// A certificate names its holder only as a server's, and only to who claims the full server id.
func TestNodeIsNamed(t *testing.T) {
	node := &x509.Certificate{Subject: pkix.Name{CommonName: "n1"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth, x509.ExtKeyUsageServerAuth}}
	person := &x509.Certificate{Subject: pkix.Name{CommonName: "n1"}, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	require.True(t, Peer{Name: "n1@1", cert: node}.IsNamed())
	require.False(t, Peer{Name: "n2@1", cert: node}.IsNamed())
	require.False(t, Peer{Name: "n1", cert: node}.IsNamed())
	require.False(t, Peer{Name: "n1@1", cert: person}.IsNamed())
	require.False(t, Peer{Name: "n1@1"}.IsNamed())
}

func TestTLSFilesAreChecked(t *testing.T) {
	_, err := New(Config{Listen: "127.0.0.1:0", TLS: &TLSFiles{Cert: "/nowhere"}})
	require.ErrorContains(t, err, "/nowhere")
}
