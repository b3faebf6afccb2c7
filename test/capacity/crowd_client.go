package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"syscall"
	"time"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"
)

// clientTimeout is how long a list may be silent before its client gives up, as the Go client does.
const clientTimeout = 30 * time.Second

// crowdClient is one client with a connection of its own. It never retries.
type crowdClient struct {
	web        *http.Client
	url, token string
}

// newClient returns a client at the nth address of the loopback network. Its connection lasts until ctx ends.
func (c *crowd) newClient(ctx context.Context, source int) *crowdClient {
	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(1+source))}, Control: narrowSocket}
	transport := &http.Transport{
		DialContext: dialer.DialContext, DisableCompression: true, ForceAttemptHTTP2: c.HTTP2,
		// Like OpenSSL, the client sends a long request in TLS records of the largest size.
		WriteBufferSize: 32 << 10,
		TLSClientConfig: &tls.Config{RootCAs: c.certificate.pool, DynamicRecordSizingDisabled: true, CurvePreferences: []tls.CurveID{tls.X25519}},
	}
	context.AfterFunc(ctx, transport.CloseIdleConnections)
	return &crowdClient{web: &http.Client{Transport: transport}, url: c.url, token: c.tokens[0]}
}

// narrowSocket gives a socket the segments of a real network and a small buffer. On the loopback interface, the kernel
// would otherwise take megabytes of a response that the client does not read.
func narrowSocket(_, _ string, raw syscall.RawConn) error {
	var refused error
	err := raw.Control(func(fd uintptr) {
		refused = errors.Join(
			syscall.SetsockoptInt(int(fd), syscall.IPPROTO_TCP, syscall.TCP_MAXSEG, 1400),
			syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_RCVBUF, 32<<10),
		)
	})
	return errors.Join(err, refused)
}

// crowdRequest is a request of a crowdClient. It is a POST if it has a body.
type crowdRequest struct {
	target, body, encoding string
	// padding is the value of a header that the node ignores.
	padding string
	// lines is the length of the complete list.
	lines int
}

func listOfReplicas(files int) crowdRequest {
	body := fmt.Sprintf(`{"dids":[{"scope":"%s","name":"%d"}]}`, scope, files)
	return crowdRequest{target: "/replicas/list", body: body, encoding: "gzip", lines: files}
}

func (c *crowdClient) send(ctx context.Context, r crowdRequest) (*http.Response, error) {
	method := http.MethodGet
	if r.body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(ctx, method, c.url+r.target, strings.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	request.Header = http.Header{"X-Rucio-Auth-Token": {c.token}, "Accept-Encoding": {r.encoding}, "X-Padding": {r.padding}}
	return c.web.Do(request)
}

// connect sends a request that must succeed, and leaves the connection idle.
func (c *crowdClient) connect(ctx context.Context, r crowdRequest) error {
	ctx, cancel := context.WithTimeout(ctx, clientTimeout)
	defer cancel()
	response, err := c.send(ctx, r)
	if err != nil {
		return err
	}
	defer response.Body.Close()

	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%.40s: %s", r.target, response.Status)
	}
	_, err = io.Copy(io.Discard, response.Body)
	return err
}

// listing is a list that a client has asked for.
type listing struct {
	request  crowdRequest
	response *http.Response // nil if none has arrived
	body     bytes.Buffer   // as it was sent
	err      error          // io.EOF once the body has ended properly
	// silence is the longest time for which the client has waited for the node.
	silence time.Duration
	giveUp  context.CancelFunc
}

// beginList returns when the header of the response has arrived. Call finish afterwards.
func (c *crowdClient) beginList(ctx context.Context, r crowdRequest) *listing {
	l := &listing{request: r}
	ctx, l.giveUp = context.WithCancel(ctx)
	l.awaitNode(func() { l.response, l.err = c.send(ctx, r) })
	return l
}

func (l *listing) awaitNode(receive func()) {
	began := time.Now()
	timeout := time.AfterFunc(clientTimeout, l.giveUp)
	receive()
	timeout.Stop()
	l.silence = max(l.silence, time.Since(began))
}

// read takes up to so many bytes of the body, and reports whether more may follow.
func (l *listing) read(bytes int64) bool {
	if l.err == nil {
		l.awaitNode(func() { _, l.err = io.CopyN(&l.body, l.response.Body, bytes) })
	}
	return l.err == nil
}

// finish reads the rest of the body as fast as it arrives.
func (l *listing) finish() {
	defer l.giveUp()
	for l.read(4 << 10) {
	}
	if l.response != nil {
		_ = l.response.Body.Close()
	}
}

// hasAllLines reports whether a body that has ended properly is the complete list.
func (l *listing) hasAllLines() bool {
	var plain io.Reader = &l.body
	switch l.response.Header.Get("Content-Encoding") {
	case "gzip":
		decoder, err := gzip.NewReader(plain)
		if err != nil {
			return false
		}
		plain = decoder
	case "zstd":
		decoder, err := zstd.NewReader(plain, zstd.WithDecoderConcurrency(1))
		if err != nil {
			return false
		}
		defer decoder.Close()
		plain = decoder
	}

	lines, scanner := 0, bufio.NewScanner(plain)
	for scanner.Scan() {
		lines++
	}
	return scanner.Err() == nil && lines == l.request.lines
}

// listTally counts finished lists by their outcome.
type listTally struct {
	Complete int `json:"complete"`
	// Refused counts the responses with 503.
	Refused int `json:"refused"`
	// Cut counts the lists that began, but did not complete.
	Cut int `json:"cut"`
	// Failed counts the requests that got another status, or none.
	Failed  int     `json:"failed"`
	Silence float64 `json:"longest_silence_seconds"`
}

func (t *listTally) add(lists ...*listing) {
	for _, l := range lists {
		t.Silence = max(t.Silence, l.silence.Seconds())
		switch {
		case l.response == nil:
			t.Failed++
		case l.response.StatusCode == http.StatusServiceUnavailable:
			t.Refused++
		case l.response.StatusCode != http.StatusOK:
			t.Failed++
		case errors.Is(l.err, io.EOF) && l.hasAllLines():
			t.Complete++
		default:
			t.Cut++
		}
	}
}

func (t listTally) String() string {
	return fmt.Sprintf("%d complete, %d refused, %d cut, %d failed, longest silence %.1f s", t.Complete, t.Refused, t.Cut, t.Failed, t.Silence)
}

// require returns an error unless so many lists are complete, and the node has refused all others.
func (t listTally) require(complete int) error {
	if t.Complete < complete || t.Cut > 0 || t.Failed > 0 {
		return fmt.Errorf("at least %d lists must complete, and all others must get 503", complete)
	}
	return nil
}
