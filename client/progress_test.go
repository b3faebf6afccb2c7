package client

import (
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// pipeListener accepts connections in memory, so that net/http runs in simulated time.
type pipeListener chan net.Conn

func (l pipeListener) Accept() (net.Conn, error) {
	if conn, open := <-l; open {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (l pipeListener) Close() error   { close(l); return nil }
func (l pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

// connectByPipes returns a client with the default transport. Its nodes a, b and c have the given handlers.
func connectByPipes(t *testing.T, cfg Config, nodes ...http.HandlerFunc) *Client {
	listener := make(pipeListener)
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Dapple-Node", r.Host)
		nodes[r.Host[0]-'a'](w, r)
	})}
	go server.Serve(listener)
	t.Cleanup(func() {
		server.Close()
		time.Sleep(time.Minute) // lets the handlers end
	})
	cfg.URLs = []string{"http://a", "http://b", "http://c"}[:len(nodes)]
	api := newClient(t, cfg)
	transport := api.cfg.Transport.(*http.Transport)
	transport.Proxy = nil
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		listener <- far
		return near, nil
	}
	return api
}

// withoutProbes returns a node that answers /ping, but never /healthz.
func withoutProbes(t *testing.T, other http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/ping":
		case "/healthz":
			<-t.Context().Done()
		default:
			other(w, r)
		}
	}
}

// freezeAfter returns a node that freezes at a request, after it has sent the given start of the response.
func freezeAfter(t *testing.T, start string) http.HandlerFunc {
	return withoutProbes(t, func(w http.ResponseWriter, _ *http.Request) {
		if start != "" {
			sendNow(w, start)
		}
		<-t.Context().Done()
	})
}

func sendNow(w http.ResponseWriter, text string) {
	io.WriteString(w, text)
	http.NewResponseController(w).Flush()
}

func acceptAll(w http.ResponseWriter, r *http.Request) {
	w.Header().Set(headerToken, "t")
	io.Copy(io.Discard, r.Body)
}

func post(t *testing.T, api *Client, bytes int) error {
	return api.Call(t.Context(), http.MethodPost, []string{"r"}, strings.Repeat("x", bytes), nil)
}

func TestWriteLeavesAFrozenNode(t *testing.T) {
	for name, c := range map[string]struct {
		bytes int
		start string
	}{"in the upload": {1 << 20, ""}, "before the response": {1, ""}, "in the response": {1, "["}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				api, began := connectByPipes(t, Config{Token: "t"}, freezeAfter(t, c.start), acceptAll), time.Now()
				require.NoError(t, post(t, api, c.bytes))
				require.Less(t, time.Since(began), 3*time.Second)
				require.Equal(t, "http://b", api.Node())

				alone, began := connectByPipes(t, Config{Token: "t", Attempts: 1}, freezeAfter(t, c.start)), time.Now()
				requireUnknown(t, post(t, alone, c.bytes))
				require.InDelta(t, 35, time.Since(began).Seconds(), 6)
			})
		})
	}
}

func TestWriteStaysAtAServerWithoutKeys(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rucio := func(w http.ResponseWriter, r *http.Request) {
			w.Header().Del("X-Dapple-Node")
			freezeAfter(t, "")(w, r)
		}
		api, began := connectByPipes(t, Config{Token: "t"}, rucio, acceptAll), time.Now()
		requireUnknown(t, post(t, api, 1))
		require.Equal(t, 30*time.Second, time.Since(began))
	})
}

// The transfer fills the link, so that no probe passes.
func TestSlowLinkHasNoTimeLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := withoutProbes(t, func(w http.ResponseWriter, r *http.Request) {
			for err := error(nil); err == nil; _, err = io.CopyN(io.Discard, r.Body, 16<<10) {
				time.Sleep(200 * time.Millisecond)
			}
			for range 300 {
				sendNow(w, " ")
				time.Sleep(200 * time.Millisecond)
			}
		})
		api := connectByPipes(t, Config{Token: "t"}, slow, acceptAll)
		require.NoError(t, post(t, api, 4<<20))
		require.Equal(t, "http://a", api.Node())
	})
}

func TestSilentListLastsAsLongAsItsNodeResponds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		freezes := time.Now().Add(10 * time.Minute)
		api := connectByPipes(t, Config{Token: "t"}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/healthz" || time.Now().After(freezes) {
				freezeAfter(t, "1\n")(w, r)
			}
		})
		_, err := Collect(Lines[int](t.Context(), api, []string{"r"}, nil, nil))
		require.ErrorIs(t, err, os.ErrDeadlineExceeded)
		require.WithinRange(t, time.Now(), freezes, freezes.Add(time.Minute))
	})
}

func TestFrozenNodeOverTLS(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		for _, start := range []string{"", "["} {
			t.Run(fmt.Sprintf("HTTP2 %t after %q", http2, start), func(t *testing.T) {
				t.Parallel()
				server := httptest.NewUnstartedServer(freezeAfter(t, start))
				server.EnableHTTP2 = http2
				server.StartTLS()
				t.Cleanup(server.Close)
				roots := server.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs
				api := newClient(t, Config{URLs: []string{server.URL}, Token: "t", Attempts: 1, Timeout: time.Second / 2, TLS: &tls.Config{RootCAs: roots}})
				err := post(t, api, map[string]int{"": 16 << 20, "[": 1}[start])
				require.Error(t, err)
				require.NotErrorIs(t, err, context.Canceled, "the caller has cancelled nothing")
			})
		}
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0") // only the kernel accepts connections
	require.NoError(t, err)
	defer listener.Close()
	api := newClient(t, Config{URLs: []string{"https://" + listener.Addr().String()}, Token: "t", Timeout: time.Second / 10})
	err = post(t, api, 1)
	require.ErrorContains(t, err, "TLS handshake timeout")
	require.NotErrorIs(t, err, ErrUnknownOutcome)
}

func eventLine(revision int) string {
	return fmt.Sprintf(`{"revision":%d,"kind":"did.added"}`+"\n", revision)
}

// readTwoEvents reads the revisions 1 and 2 from the feed, with a pause between them.
func readTwoEvents(t *testing.T, api *Client, q ChangeQuery, pause time.Duration) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	next := uint64(1)
	for change, err := range api.Changes(ctx, q) {
		require.NoError(t, err)
		require.Equal(t, next, change.Revision)
		if next++; next > 2 {
			return
		}
		time.Sleep(pause)
	}
}

func TestFeedLeavesAFrozenNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, q := range []ChangeQuery{{}, {Heartbeats: true}} {
			began := time.Now()
			readTwoEvents(t, connectByPipes(t, Config{Token: "t"}, freezeAfter(t, eventLine(1)), freezeAfter(t, eventLine(2))), q, 0)
			require.Less(t, time.Since(began), 10*time.Second)
		}
	})
}

func TestFeedStaysWithASlowLinkAndASlowReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var connections atomic.Int32
		readTwoEvents(t, connectByPipes(t, Config{Token: "t"}, func(w http.ResponseWriter, _ *http.Request) {
			connections.Add(1)
			for _, character := range strings.TrimSpace(eventLine(1) + eventLine(2)) {
				time.Sleep(time.Second)
				sendNow(w, string(character))
			}
		}), ChangeQuery{}, 5*time.Minute)
		require.EqualValues(t, 1, connections.Load())

		// Compressed data is readable only once a whole block has arrived.
		readTwoEvents(t, connectByPipes(t, Config{Token: "t"}, func(w http.ResponseWriter, _ *http.Request) {
			sendNow(w, "")
			time.Sleep(20 * time.Second)
			sendNow(w, eventLine(1)+eventLine(2))
		}), ChangeQuery{}, 0)
	})
}

// A balancer sends the first connection to a node that refuses everything, and that keeps young connections open.
func TestRefusedRequestReconnectsToItsOnlyURL(t *testing.T) {
	var first atomic.Value
	url, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
		if first.CompareAndSwap(nil, r.RemoteAddr); first.Load() == r.RemoteAddr {
			refuse(503, "ResourceTemporaryUnavailable")(w, r)
		}
	})
	require.NoError(t, post(t, newClient(t, Config{URLs: []string{url}, Token: "t"}), 1))
}
