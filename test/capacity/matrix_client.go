package main

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/klauspost/compress/gzip"
)

// protocol is how the clients of a row talk to the node.
type protocol string

const (
	plainHTTP1 protocol = "http1"
	tlsHTTP1   protocol = "tls"
	tlsHTTP2   protocol = "http2"
)

// anyLength is the length of a response that is not known in advance.
const anyLength = -1

type matrixRequest struct {
	method, target, body string
	// padding is the value of a header that the node ignores.
	padding string
	// length is that of the whole response, without compression.
	length int64
}

// matrixConnection is a client's connection. It opens no second one if its streams are taken, but connects again if the
// node has closed it. It repeats a request only if HTTP/2 says that the node has not begun it.
type matrixConnection struct {
	transport       *http.Transport
	scheme, address string
	// hasBroken is set once a request has got no response, or only a part.
	hasBroken atomic.Bool

	mu   sync.Mutex
	open *http.ClientConn
}

// newConnection returns the nth client's connection, which is not open yet.
func (s *matrixSite) newConnection(p protocol, n int) *matrixConnection {
	var versions http.Protocols
	versions.SetHTTP1(p != tlsHTTP2)
	versions.SetHTTP2(p == tlsHTTP2)

	// Seven addresses let every account connect from each of them.
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+n%7))}}
	transport := &http.Transport{
		DialContext: dialer.DialContext, DisableCompression: true, Protocols: &versions,
		// Like OpenSSL, the client sends a long request in TLS records of the largest size.
		WriteBufferSize: 32 << 10,
		TLSClientConfig: &tls.Config{RootCAs: s.certificate.pool, DynamicRecordSizingDisabled: true, CurvePreferences: []tls.CurveID{tls.X25519}},
	}

	// With MaxConnsPerHost, the end of a ClientConn would panic in net/http.
	if p == tlsHTTP2 {
		transport.MaxConnsPerHost, transport.HTTP2 = 1, &http.HTTP2Config{StrictMaxConcurrentRequests: true}
	}
	return &matrixConnection{scheme: p.scheme(), address: s.node.HTTP, transport: transport}
}

func (p protocol) scheme() string {
	if p == plainHTTP1 {
		return "http"
	}
	return "https"
}

// connect returns the way for a request. With HTTP/1, the transport would hide a broken connection by repeating a GET.
func (c *matrixConnection) connect(ctx context.Context) (http.RoundTripper, error) {
	if c.transport.Protocols.HTTP2() {
		return c.transport, nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open != nil && c.open.Err() == nil {
		return c.open, nil
	}

	var err error
	c.open, err = c.transport.NewClientConn(ctx, c.scheme, c.address)
	return c.open, err
}

func (c *matrixConnection) close() {
	c.transport.CloseIdleConnections()

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.open != nil {
		_ = c.open.Close() // the node may have closed it
		c.open = nil
	}
}

// ping opens the connection. With HTTP/2, the client then knows how many streams the node allows.
func (c *matrixConnection) ping(ctx context.Context) error {
	return c.send(ctx, matrixRequest{method: http.MethodGet, target: "/ping", length: anyLength}, "", false).err
}

// matrixResponse is the outcome of a request. err is set unless the response is whole.
type matrixResponse struct {
	routeResponse
	length int64
	took   time.Duration
}

func (c *matrixConnection) send(ctx context.Context, r matrixRequest, token string, acceptsGzip bool) matrixResponse {
	header := http.Header{"X-Rucio-Auth-Token": {token}}
	if acceptsGzip {
		header.Set("Accept-Encoding", "gzip")
	}
	if r.padding != "" {
		header.Set("X-Padding", r.padding)
	}

	began := time.Now()
	got := c.exchange(ctx, r, header)
	got.took = time.Since(began)

	hasKnownLength := got.status == http.StatusOK && r.length != anyLength
	if hasKnownLength && got.length != r.length {
		got.err = cmp.Or(got.err, fmt.Errorf("%s has returned %d bytes instead of %d", r.target, got.length, r.length))
	}
	if got.err != nil {
		c.hasBroken.Store(true)
	}
	return got
}

func (c *matrixConnection) exchange(ctx context.Context, r matrixRequest, header http.Header) matrixResponse {
	failed := func(err error) matrixResponse { return matrixResponse{routeResponse: routeResponse{err: err}} }

	request, err := http.NewRequestWithContext(ctx, r.method, c.scheme+"://"+c.address+r.target, strings.NewReader(r.body))
	if err != nil {
		return failed(err)
	}
	request.Header = header

	open, err := c.connect(ctx)
	if err != nil {
		return failed(err)
	}
	response, err := open.RoundTrip(request)
	if err != nil {
		return failed(err)
	}
	defer response.Body.Close()
	if response.Close {
		defer c.close()
	}

	length, err := plainLength(response)
	got := matrixResponse{routeResponse: outcomeOf(response, err), length: length}
	if got.status == http.StatusRequestHeaderFieldsTooLarge {
		got.isRefusal = r.padding != ""
	}
	return got
}

// plainLength reads a body to its end, and returns its length without compression.
func plainLength(response *http.Response) (int64, error) {
	if response.Header.Get("Content-Encoding") != "gzip" {
		return io.Copy(io.Discard, response.Body)
	}

	plain, err := gzip.NewReader(response.Body)
	if err != nil {
		return 0, err
	}
	return io.Copy(io.Discard, plain)
}

// matrixTally counts requests by their outcome.
type matrixTally struct {
	Whole int `json:"whole"`
	// Refused counts the documented refusals, and Wrong the other errors, by their status.
	Refused map[int]int `json:"refused,omitempty"`
	Wrong   map[int]int `json:"wrong,omitempty"`
	// Broken counts the requests without a whole response, and Connections the clients that have sent them.
	Broken      int     `json:"broken"`
	Connections int     `json:"broken_connections"`
	Longest     float64 `json:"longest_seconds"`

	firstFault, firstRefusal string
}

func (t *matrixTally) add(responses ...matrixResponse) {
	if t.Refused == nil {
		t.Refused, t.Wrong = map[int]int{}, map[int]int{}
	}

	for _, got := range responses {
		t.Longest = max(t.Longest, got.took.Seconds())
		switch {
		case got.err != nil:
			t.Broken++
			t.firstFault = cmp.Or(t.firstFault, got.String())
		case got.status < http.StatusMultipleChoices:
			t.Whole++
		case got.isRefusal:
			t.Refused[got.status]++
			t.firstRefusal = cmp.Or(t.firstRefusal, got.String())
		default:
			t.Wrong[got.status]++
			t.firstFault = cmp.Or(t.firstFault, got.String())
		}
	}
}

// check returns an error unless each request has got its whole response, or a refusal if that is allowed.
func (t matrixTally) check(mustSucceed bool) error {
	switch {
	case t.firstFault != "":
		return fmt.Errorf("each request must get its response or a refusal, but one got: %s", t.firstFault)
	case mustSucceed && t.firstRefusal != "":
		return fmt.Errorf("all requests must succeed, but one got: %s", t.firstRefusal)
	}
	return nil
}

func (t matrixTally) String() string {
	byStatus := func(counts map[int]int) string { return strings.TrimPrefix(fmt.Sprint(counts), "map") }
	return fmt.Sprintf("%d whole, refused %s, wrong %s, %d broken on %d connections", t.Whole, byStatus(t.Refused), byStatus(t.Wrong), t.Broken, t.Connections)
}
