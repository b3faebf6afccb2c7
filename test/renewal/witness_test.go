//go:build unix

package renewal

import (
	"bufio"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// witness is a server that records with which client certificate it first hears of each piece of work. It keeps
// connections open for as long as its clients like.
type witness struct {
	t       *testing.T
	address string
	ends    sync.Map // time.Time by the name of the work
}

var workName = regexp.MustCompile(`work\d+`)

func endOf(state tls.ConnectionState) time.Time { return state.PeerCertificates[0].NotAfter }

func (w *witness) record(text string, state tls.ConnectionState) {
	for _, name := range workName.FindAllString(text, -1) {
		w.ends.LoadOrStore(name, endOf(state))
	}
}

// await returns the end of the certificate with which a piece of work has arrived.
func (w *witness) await(name string) time.Time {
	w.t.Helper()
	var end any
	require.Eventually(w.t, func() (heard bool) {
		end, heard = w.ends.Load(name)
		return heard
	}, patience, poll, "%s has not arrived at %s", name, w.address)
	return end.(time.Time)
}

func (w *witness) serveHTTP(config *tls.Config, http2 bool, handler http.HandlerFunc) {
	server := httptest.NewUnstartedServer(handler)
	server.TLS, server.EnableHTTP2 = config.Clone(), http2
	server.StartTLS()
	w.t.Cleanup(server.Close)
	w.address = server.Listener.Addr().String()
}

func startStorage(t *testing.T, config *tls.Config) *witness {
	t.Helper()
	w, files := &witness{t: t}, teststorage.Start(t, teststorage.Kind{})
	w.serveHTTP(config, false, func(out http.ResponseWriter, r *http.Request) {
		w.record(r.URL.Path, *r.TLS)
		files.ServeHTTP(out, r)
	})
	return w
}

func startWebhook(t *testing.T, config *tls.Config) *witness {
	t.Helper()
	w := &witness{t: t}
	w.serveHTTP(config, true, func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // only a client that is killed breaks off
		w.record(string(body), *r.TLS)
	})
	return w
}

func startBroker(t *testing.T, config *tls.Config) *witness {
	t.Helper()
	listener, err := tls.Listen("tcp", "127.0.0.1:0", config)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, listener.Close()) })

	w := &witness{t: t, address: listener.Addr().String()}
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go w.serveSTOMP(conn.(*tls.Conn))
		}
	}()
	return w
}

var receiptHeader = regexp.MustCompile(`\nreceipt:(\d+)`)

func (w *witness) serveSTOMP(conn *tls.Conn) {
	defer conn.Close()
	for frames := bufio.NewReader(conn); ; {
		frame, err := frames.ReadString(0)
		if err != nil {
			return
		}
		w.record(frame, conn.ConnectionState())

		if strings.HasPrefix(frame, "CONNECT") {
			fmt.Fprint(conn, "CONNECTED\nversion:1.2\n\n\x00")
		}
		if receipt := receiptHeader.FindStringSubmatch(frame); receipt != nil {
			fmt.Fprintf(conn, "RECEIPT\nreceipt-id:%s\n\n\x00", receipt[1])
		}
	}
}
