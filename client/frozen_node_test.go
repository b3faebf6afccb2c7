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
	const s, leave = time.Second, 1100 * time.Millisecond
	token, password, slowLink := Config{Token: "t"}, Config{User: "u", Password: "p"}, slowNode{9 * s, 3 * s}
	for name, c := range map[string]struct {
		nodes  []slowNode
		cfg    Config
		method string
		asked  string
		probes int
		took   time.Duration
	}{
		"healthy":                       {[]slowNode{{request: s / 3}, {}}, token, "GET", "a", 0, s / 3},
		"frozen":                        {[]slowNode{frozen, {}}, token, "GET", "ab", 3, leave},
		"two frozen":                    {[]slowNode{frozen, frozen, {}}, token, "GET", "abc", 8, 2 * leave},
		"login":                         {[]slowNode{frozen, {}}, password, "GET", "abb", 3, leave},
		"login before a write":          {[]slowNode{frozen, {}}, password, "POST", "abb", 3, leave},
		"slow scan":                     {[]slowNode{{request: 20 * s}, {}}, token, "GET", "a", 20, 20 * s},
		"slow link":                     {[]slowNode{slowLink, slowLink}, token, "GET", "a", 9, 9 * s},
		"new connection on a slow link": {[]slowNode{{4 * s, 4 * s}, {probe: s}}, token, "GET", "a", 3, 4 * s},
		"frozen behind a slow link":     {[]slowNode{frozen, {s, s / 10}}, token, "GET", "ab", 3, leave + s/2 + s},
		"no probe passes":               {[]slowNode{{9 * s, time.Hour}, frozen}, token, "GET", "a", 6, 9 * s},
		"one URL":                       {[]slowNode{slowLink}, token, "GET", "a", 0, 9 * s},
		"one attempt":                   {[]slowNode{slowLink, {}}, Config{Token: "t", Attempts: 1}, "GET", "a", 0, 9 * s},
		"ping before a write":           {[]slowNode{frozen, {}}, token, "POST", "ab", 3, leave},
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

func TestWriteLeavesAFrozenNodeAfterARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		keys := make(chan string, 8)
		busyOnce := func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodPost {
				return
			}
			if keys <- r.Header.Get("Idempotency-Key"); len(keys) == 1 {
				refuse(429, "ResourceTemporaryUnavailable")(w, r)
			} else {
				refuse(400, "InvalidObject")(w, r)
			}
		}
		api, began := connectByPipes(t, Config{Token: "t"}, busyOnce, freezeAfter(t, "")), time.Now()
		requireUnknown(t, post(t, api, 1))
		require.Less(t, time.Since(began), 2*time.Second)
		first, second := <-keys, <-keys
		require.Equal(t, first, second)
	})
}
