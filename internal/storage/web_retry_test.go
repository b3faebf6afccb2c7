package storage

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// dropping is a redirector and a data server with TLS. Together they drop one connection.
type dropping struct {
	disk string
	at   func(name string) Stored

	mu      sync.Mutex
	left    int    // connections until the drop
	dropped string // the method of the dropped request, or "handshake"
	repeats int    // later requests with that method
}

// drops reports whether a connection is the one to drop.
func (d *dropping) drops(step string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.left--; d.left == 0 {
		d.dropped = step
	} else if step == d.dropped {
		d.repeats++
	}
	return d.left == 0
}

func (d *dropping) result() (dropped string, repeats int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.dropped, d.repeats
}

// startDropping drops connection number n, either in its handshake or after its request was carried out.
func startDropping(t *testing.T, n int, inHandshake bool) *dropping {
	t.Helper()
	d := &dropping{disk: t.TempDir(), left: n}
	require.NoError(t, os.WriteFile(filepath.Join(d.disk, "f"), []byte("content"), 0o600))
	start := func(handler http.HandlerFunc) *httptest.Server {
		server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !inHandshake && d.drops(r.Method) {
				handler(httptest.NewRecorder(), r)
				panic(http.ErrAbortHandler)
			}
			handler(w, r)
		}))
		server.Config.SetKeepAlivesEnabled(false)
		server.Config.ErrorLog = log.New(io.Discard, "", 0)
		server.TLS = &tls.Config{GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			if inHandshake && d.drops("handshake") {
				_ = hello.Conn.Close()
			}
			return nil, nil //nolint:nilnil // keeps the configuration
		}}
		server.StartTLS()
		t.Cleanup(server.Close)
		return server
	}
	dav := &webdav.Handler{FileSystem: webdav.Dir(d.disk), LockSystem: webdav.NewMemLS()}
	data := start(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Destination", "/"+path.Base(r.Header.Get("Destination")))
		dav.ServeHTTP(w, r)
	})
	redirector := start(func(w http.ResponseWriter, r *http.Request) {
		if _, err := os.Stat(filepath.Join(d.disk, r.URL.Path)); err != nil && r.Method != http.MethodPut {
			w.WriteHeader(http.StatusNotFound)
			return
		}
		http.Redirect(w, r, data.URL+r.URL.Path, http.StatusTemporaryRedirect)
	})
	d.at = finder(t, redirector.URL, WebAccess{HTTP: redirector.Client()})
	return d
}

// files returns the names and contents on the disk.
func (d *dropping) files(t *testing.T) string {
	t.Helper()
	entries, err := os.ReadDir(d.disk)
	require.NoError(t, err)
	var all []string
	for _, entry := range entries {
		content, err := os.ReadFile(filepath.Join(d.disk, entry.Name()))
		require.NoError(t, err)
		all = append(all, entry.Name()+"="+string(content))
	}
	return strings.Join(all, " ")
}

// Each connection of an operation is dropped in turn. The operation may fail only if a server has received a
// change, which must not be sent again.
func TestDroppedConnections(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, operation := range map[string]struct {
		run   func(context.Context, func(string) Stored) error
		files string
	}{
		"read": {func(ctx context.Context, at func(string) Stored) error {
			body, err := at("f").Open(ctx, true)
			if err != nil {
				return err
			}
			defer body.Close()
			return contentOf("content", true).Compare(body)
		}, "f=content"},
		"write": {func(ctx context.Context, at func(string) Stored) error {
			return at("g").Write(ctx, contentOf("new", true))
		}, "f=content g=new"},
		"rename": {func(ctx context.Context, at func(string) Stored) error { return at("f").Rename(ctx, at("g")) }, "g=content"},
		"delete": {func(ctx context.Context, at func(string) Stored) error {
			info, err := at("f").Stat(ctx)
			if err != nil {
				return err
			}
			return at("f").Delete(OnlyLike(ctx, info))
		}, ""},
	} {
		for when, inHandshake := range map[string]bool{"in the handshake": true, "after the request": false} {
			t.Run(name+" "+when, func(t *testing.T) {
				t.Parallel()
				for n := 1; ; n++ {
					d := startDropping(t, n, inHandshake)
					err := operation.run(t.Context(), d.at)
					dropped, repeats := d.result()
					if dropped == http.MethodPut || dropped == http.MethodDelete || dropped == "MOVE" {
						require.True(t, IsUnanswered(err), "connection %d, %s: %v", n, dropped, err)
						require.Zero(t, repeats, "connection %d, %s", n, dropped)
						continue
					}
					require.NoError(t, err, "connection %d, %s", n, dropped)
					require.Equal(t, operation.files, d.files(t), "connection %d, %s", n, dropped)
					if dropped == "" {
						require.Greater(t, n, 2)
						return
					}
				}
			})
		}
	}
}

// A server that keeps failing gets a limited number of connections.
func TestRetriesEnd(t *testing.T) {
	t.Parallel()
	for name, server := range map[string]struct {
		serve       func(net.Conn) error
		connections int32
	}{
		"drops":   {func(c net.Conn) error { go func() { _, _ = c.Read(make([]byte, 1<<16)); _ = c.Close() }(); return nil }, 4},
		"silent":  {func(c net.Conn) error { go func() { _, _ = io.Copy(io.Discard, c) }(); return nil }, 2},
		"refuses": {func(net.Conn) error { return &net.OpError{Op: "dial", Err: syscall.ECONNREFUSED} }, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			var connections atomic.Int32
			transport := NewTransport()
			transport.Proxy = nil
			transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
				connections.Add(1)
				ours, theirs := net.Pipe()
				return ours, server.serve(theirs)
			}
			request, err := http.NewRequestWithContext(t.Context(), http.MethodDelete, "https://localhost/f", nil)
			require.NoError(t, err)
			require.Error(t, drainResponse(newWebTransport(transport).RoundTrip(request)), name)
			require.Equal(t, server.connections, connections.Load(), name)
		})
	}
}

func TestHandshakeTimeoutIsRecognised(t *testing.T) {
	silent := httptest.NewUnstartedServer(nil)
	defer silent.Close()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+silent.Listener.Addr().String(), nil)
	require.NoError(t, err)
	_, err = (&http.Transport{TLSHandshakeTimeout: time.Millisecond}).RoundTrip(request)
	require.Error(t, err)
	require.True(t, isHandshakeTimeout(err), err)
}

// Only a race causes this error, so the test reads it from the library's source.
func TestIdleCloseHasTheWordsOfNetHTTP(t *testing.T) {
	root, err := exec.CommandContext(t.Context(), "go", "env", "GOROOT").Output()
	require.NoError(t, err)
	source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(root)), "src/net/http/transport.go"))
	require.NoError(t, err)
	text := regexp.MustCompile(`errServerClosedIdle += errors.New\("(.*)"\)`).FindSubmatch(source)
	require.NotNil(t, text)
	require.True(t, isIdleClose(errors.New(string(text[1]))))
}
