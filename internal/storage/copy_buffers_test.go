package storage

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// pieceSizes remembers how much each call of Write has.
type pieceSizes struct {
	net.Conn
	all []int
}

func (p *pieceSizes) Write(b []byte) (int, error) {
	p.all = append(p.all, len(b))
	return len(b), nil
}

func TestUploadsAreSentInLargePieces(t *testing.T) {
	t.Parallel()
	var sent pieceSizes
	file := io.LimitReader(bytes.NewReader(make([]byte, 3*pieceSize)), 2*pieceSize+1) // as package http limits it
	n, err := io.Copy(uploadConnection{&sent}, file)
	require.NoError(t, err)
	require.EqualValues(t, 2*pieceSize+1, n)
	require.Equal(t, []int{pieceSize, pieceSize, 1}, sent.all)
}

// Each file has its own connection, also where a server offers HTTP/2.
func TestTransportSpeaksHTTP1(t *testing.T) {
	t.Parallel()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Protocol", r.Proto)
		_, _ = io.Copy(w, r.Body)
	}))
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	transport := NewTransport()
	transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
	transport.TLSClientConfig.RootCAs.AddCert(server.Certificate())
	t.Cleanup(transport.CloseIdleConnections)
	content := bytes.Repeat([]byte("content"), pieceSize)
	response, err := (&http.Client{Transport: transport}).Post(server.URL, "", bytes.NewReader(content)) //nolint:noctx // the server is in this process
	require.NoError(t, err)
	defer response.Body.Close()
	got, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.True(t, bytes.Equal(content, got))
	require.Equal(t, "HTTP/1.1", response.Header.Get("Protocol"))
}
