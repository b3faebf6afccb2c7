package client

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// slowNode needs a time for each request, and another for /healthz.
type slowNode struct{ request, probe time.Duration }

var frozen = slowNode{time.Hour, time.Hour}

// slowCluster is a transport to the nodes a, b and c.
type slowCluster struct {
	nodes  []slowNode
	mu     sync.Mutex
	asked  string // the names of the nodes in the order of the requests, without probes
	probes int
}

func (s *slowCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	node, status := s.nodes[r.URL.Host[0]-'a'], http.StatusOK
	s.mu.Lock()
	if r.URL.Path == "/healthz" {
		s.probes++
		node.request, status = node.probe, http.StatusNotFound // as at a Rucio server
	} else {
		s.asked += r.URL.Host
	}
	s.mu.Unlock()
	select {
	case <-time.After(node.request):
	case <-r.Context().Done():
		return nil, context.Cause(r.Context())
	}
	body := io.NopCloser(strings.NewReader(strconv.Quote(r.URL.Host)))
	return &http.Response{StatusCode: status, Header: http.Header{headerToken: {"t"}}, Body: body, Request: r}, nil
}

func (s *slowCluster) connect(t *testing.T, cfg Config) *Client {
	cfg.URLs, cfg.Transport = []string{"http://a", "http://b", "http://c"}[:len(s.nodes)], s
	return newClient(t, cfg)
}

func TestReadLeavesOnlyAFrozenNode(t *testing.T) {
	const s = time.Second
	token, password, slowLink := Config{Token: "t"}, Config{User: "u", Password: "p"}, slowNode{9 * s, 3 * s}
	for name, c := range map[string]struct {
		nodes  []slowNode
		cfg    Config
		method string
		asked  string
		probes int
		took   time.Duration
	}{
		"healthy":              {[]slowNode{{request: s / 2}, {}}, token, "GET", "a", 0, s / 2},
		"frozen":               {[]slowNode{frozen, {}}, token, "GET", "ab", 1, 2 * s},
		"two frozen":           {[]slowNode{frozen, frozen, {}}, token, "GET", "abc", 2, 4 * s},
		"login":                {[]slowNode{frozen, {}}, password, "GET", "abb", 1, 2 * s},
		"login before a write": {[]slowNode{frozen, {}}, password, "POST", "abb", 1, 2 * s},
		"slow scan":            {[]slowNode{{request: 20*s + s/2}, {}}, token, "GET", "a", 20, 20*s + s/2},
		"slow link":            {[]slowNode{slowLink, slowLink}, token, "GET", "ab", 1, 11 * s},
		"one URL":              {[]slowNode{slowLink}, token, "GET", "a", 0, 9 * s},
		"one attempt":          {[]slowNode{slowLink, {}}, Config{Token: "t", Attempts: 1}, "GET", "a", 0, 9 * s},
		"ping before a write":  {[]slowNode{frozen, {}}, token, "POST", "ab", 1, 2 * s},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				cluster := &slowCluster{nodes: c.nodes}
				api, began := cluster.connect(t, c.cfg), time.Now()
				var answer string
				require.NoError(t, api.Call(t.Context(), c.method, []string{"r"}, nil, &answer))
				require.InDelta(t, c.took, time.Since(began), float64(3*firstPause))
				time.Sleep(time.Minute)
				require.Equal(t, c.asked, cluster.asked)
				require.Equal(t, c.probes, cluster.probes)
				require.Equal(t, "http://"+answer, api.Node(), "the client stays with the node that has answered")
			})
		})
	}
}
