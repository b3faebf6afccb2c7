package balancer

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

// newStub returns a server with a node's certificate. The caller starts it with StartTLS.
func newStub(t *testing.T, files testcert.Files, handler http.Handler) *httptest.Server {
	t.Helper()
	pair, err := tls.LoadX509KeyPair(files.Cert, files.Key)
	require.NoError(t, err)

	server := httptest.NewUnstartedServer(handler)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // balancers abort handshakes
	t.Cleanup(server.Close)
	return server
}

// startStub starts a server with a node's certificate, and returns its address.
func startStub(t *testing.T, files testcert.Files, handler http.Handler) string {
	t.Helper()
	server := newStub(t, files, handler)
	server.StartTLS()
	return server.Listener.Addr().String()
}

// startStubs starts three servers that stand in for the manual's nodes, and share a handler.
func startStubs(t *testing.T, handler http.HandlerFunc) (nodes testbalancer.Nodes) {
	t.Helper()
	for _, files := range threeCertificates(t) {
		nodes.CA = files.CA
		nodes.Addresses = append(nodes.Addresses, startStub(t, files, handler))
	}
	return nodes
}
