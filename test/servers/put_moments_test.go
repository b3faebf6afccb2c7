//go:build linux

package servers

import (
	"bytes"
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

// moments holds a program up at one moment: before a request, or in the middle of an upload.
type moments struct {
	left          atomic.Int64
	onlyTransfers atomic.Bool
	// reached names the moment. goOn then says whether its request is delivered.
	reached chan string
	goOn    chan bool
	// ahead is added to the times in a storage's response headers.
	ahead atomic.Int64
}

func (m *moments) pass(moment string) bool {
	if m.left.Add(-1) != 0 {
		return true
	}
	m.reached <- moment
	return <-m.goOn
}

// Read is the moment between the two halves of an upload.
func (m *moments) Read([]byte) (int, error) {
	if m.pass("within a transfer") {
		return 0, io.EOF
	}
	return 0, io.ErrUnexpectedEOF
}

// readWhole turns a broken response into the status 502, after which clients try again. Swift's own TLS server drops connections.
func readWhole(response *http.Response) error {
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	response.Body = io.NopCloser(bytes.NewReader(body))
	return err
}

// shiftTimes makes a response look like that of a storage whose clock is ahead.
func (m *moments) shiftTimes(response *http.Response) error {
	for _, name := range []string{"Date", "Last-Modified"} {
		if at, err := http.ParseTime(response.Header.Get(name)); err == nil {
			response.Header.Set(name, at.Add(time.Duration(m.ahead.Load())).Format(http.TimeFormat))
		}
	}
	return readWhole(response)
}

// proxy returns another URL of a node or a storage server, whose requests are moments.
func (m *moments) proxy(t *testing.T, address string) string {
	t.Helper()
	target, err := url.Parse(address)
	require.NoError(t, err)
	isStorage, forward := target.Scheme != "http", testproxy.To(target)
	if isStorage {
		forward = httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: target.Host})
		transport := site.HTTP.Transport.(*http.Transport).Clone()
		transport.DisableKeepAlives = target.Scheme == "s3s" // Swift sends stray bytes after some responses
		forward.Transport, forward.ModifyResponse = transport, m.shiftTimes
	}
	forward.ErrorLog = log.New(t.Output(), "", 0)
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !m.onlyTransfers.Load() && !m.pass("before "+r.Method+" "+r.URL.Path) {
			panic(http.ErrAbortHandler)
		}
		body, err := io.ReadAll(r.Body) // see testproxy.To
		if err != nil {
			panic(http.ErrAbortHandler)
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if isStorage && r.Method == http.MethodPut {
			half := len(body) / 2
			r.Body = io.NopCloser(io.MultiReader(bytes.NewReader(body[:half]), m, bytes.NewReader(body[half:])))
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	if isStorage {
		pair, err := tls.LoadX509KeyPair(site.Cert, site.Key)
		require.NoError(t, err)
		server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
		server.StartTLS()
	} else {
		server.Start()
	}
	return strings.Replace(address, target.Host, server.Listener.Addr().String(), 1)
}
