package shadow

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

const (
	headerIndex    = "X-Dapple-Index"
	headerMinIndex = "X-Dapple-Min-Index"
	// retryPause is the delay before a request is retried after no node has responded.
	retryPause = 200 * time.Millisecond
)

// server sends requests to one of several nodes.
type server struct {
	nodes []string
	http  *http.Client
	next  atomic.Uint32
	// index is the log index of the latest write. Later requests send it, so that any node shows them that write.
	index atomic.Uint64
}

// request holds an HTTP request to send to a server.
type request struct {
	method, path, query string
	header              http.Header
	body                []byte
}

func newServer(nodes ...string) *server {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.MaxIdleConnsPerHost = parallelReads
	return &server{nodes: nodes, http: &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}
}

func (s *server) closeIdleConnections() { s.http.CloseIdleConnections() }

// sendRequest tries the nodes in turn until one responds, for up to replayTimeout. A write has an idempotency key, so
// Dapple applies it only once.
func (s *server) sendRequest(ctx context.Context, r *request) (*reply, error) {
	ctx, cancel := context.WithTimeout(ctx, replayTimeout)
	defer cancel()
	if r.method != http.MethodGet {
		r.header.Set("Idempotency-Key", uuid.NewV4().String())
	}
	if index := s.index.Load(); index > 0 {
		r.header.Set(headerMinIndex, strconv.FormatUint(index, 10))
	}
	for attempt := 1; ; attempt++ {
		node := s.nodes[int(s.next.Load())%len(s.nodes)]
		got, err := s.sendToNode(ctx, node, r)
		if err == nil {
			return got, nil
		}
		s.next.Add(1)
		if attempt%len(s.nodes) != 0 {
			continue
		}
		if timing.Sleep(ctx, retryPause) != nil {
			return nil, err
		}
	}
}

func (s *server) sendToNode(ctx context.Context, node string, r *request) (*reply, error) {
	address := node + r.path
	if r.query != "" {
		address += "?" + r.query
	}
	out, err := http.NewRequestWithContext(ctx, r.method, address, bytes.NewReader(r.body))
	if err != nil {
		return nil, err
	}
	out.Header = r.header
	response, err := s.http.Do(out)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	got := &reply{status: response.StatusCode, header: response.Header}
	if got.body, err = io.ReadAll(io.LimitReader(response.Body, maxBody+1)); err != nil {
		return nil, err
	}
	got.cut = len(got.body) > maxBody
	switch got.status {
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return nil, fmt.Errorf("%s answered %d: %.200s", node, got.status, got.body)
	}
	if r.method != http.MethodGet {
		s.noteWriteIndex(response.Header.Get(headerIndex))
	}
	return got, nil
}

// noteWriteIndex remembers the highest Raft log index that the response to a write has reported. Later requests
// send that index, so that any node shows them the write.
func (s *server) noteWriteIndex(text string) {
	index, err := strconv.ParseUint(text, 10, 64)
	for old := s.index.Load(); err == nil && index > old && !s.index.CompareAndSwap(old, index); {
		old = s.index.Load()
	}
}
