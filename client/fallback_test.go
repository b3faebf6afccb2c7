package client

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

// scriptedNode responds to every request in the same way. Its body is its name.
type scriptedNode struct {
	status      int    // 0 means 200
	fallbackAt  uint64 // the index of a fallback; 0 for a response that is none
	down, hangs bool
	// busyFor is the number of requests that the node refuses first.
	busyFor int
}

// scriptedCluster is a transport to the nodes a, b and c.
type scriptedCluster struct {
	nodes  map[string]*scriptedNode
	asked  string // the names of the nodes in the order of the requests
	warned string // the names that OnFallback got
}

func (s *scriptedCluster) RoundTrip(r *http.Request) (*http.Response, error) {
	name := r.URL.Host
	node := s.nodes[name]
	if r.URL.Path != "/ping" {
		s.asked += name
	}
	if node.down {
		return nil, errors.New("connection refused")
	}
	if node.hangs {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	// Healthy nodes name the level local too.
	header := http.Header{"X-Dapple-Node": {name}, "X-Dapple-Consistency": {"local"}, "Retry-After": {"1"}}
	status := cmp.Or(node.status, http.StatusOK)
	if node.busyFor--; node.busyFor >= 0 {
		status = http.StatusServiceUnavailable
	} else if node.fallbackAt > 0 {
		header.Set("X-Dapple-Fallback", "true")
		header.Set("X-Dapple-Index", strconv.FormatUint(node.fallbackAt, 10))
	}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(strconv.Quote(name))), Request: r}, nil
}

func newScriptedClient(t *testing.T, nodes [3]scriptedNode) (*Client, *scriptedCluster) {
	t.Helper()
	s := &scriptedCluster{nodes: map[string]*scriptedNode{"a": &nodes[0], "b": &nodes[1], "c": &nodes[2]}}
	c, err := New(Config{
		URLs: []string{"http://a", "http://b", "http://c"}, Token: "token", Transport: s,
		OnFallback: func(_ context.Context, node string) { s.warned += strings.TrimPrefix(node, "http://") },
	})
	require.NoError(t, err)
	return c, s
}

func TestReadLooksForAFreshNodeAfterAFallback(t *testing.T) {
	stale, down := scriptedNode{fallbackAt: 5}, scriptedNode{down: true}
	for name, c := range map[string]struct {
		nodes                     [3]scriptedNode
		answer, asked, warned, at string
		err                       error
	}{
		"a healthy node":         {answer: "a", asked: "a", at: "a"},
		"a cut-off node":         {nodes: [3]scriptedNode{stale}, answer: "b", asked: "ab", at: "b"},
		"and a dead node":        {nodes: [3]scriptedNode{stale, down}, answer: "c", asked: "abc", at: "c"},
		"a stale 404":            {nodes: [3]scriptedNode{{status: 404, fallbackAt: 5}}, answer: "b", asked: "ab", at: "b"},
		"a stale 401":            {nodes: [3]scriptedNode{{status: 401, fallbackAt: 5}}, answer: "b", asked: "ab", at: "b"},
		"a fresh 404":            {nodes: [3]scriptedNode{stale, {status: 404}}, err: ErrNotFound, asked: "ab", at: "b"},
		"a 404 after a refusal":  {nodes: [3]scriptedNode{{busyFor: 9}, {status: 404}}, err: ErrNotFound, asked: "ab", at: "b"},
		"a busy majority":        {nodes: [3]scriptedNode{stale, {busyFor: 1}, {busyFor: 1}}, answer: "b", asked: "abcb", at: "b"},
		"all fall back":          {nodes: [3]scriptedNode{stale, {fallbackAt: 7}, stale}, answer: "b", asked: "abc", warned: "b", at: "b"},
		"only one has the file":  {nodes: [3]scriptedNode{{status: 503, fallbackAt: 5}, down, {fallbackAt: 7}}, answer: "c", asked: "abc", warned: "c", at: "c"},
		"the others are dead":    {nodes: [3]scriptedNode{stale, down, down}, answer: "a", asked: "abc", warned: "a", at: "a"},
		"another is starting":    {nodes: [3]scriptedNode{stale, {busyFor: 99}, down}, answer: "a", asked: "abcbcabcbcabc", warned: "a", at: "a"},
		"all give the stale 404": {nodes: [3]scriptedNode{{status: 404, fallbackAt: 5}, down, down}, err: ErrNotFound, asked: "abc", warned: "a", at: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, method := range []string{http.MethodGet, http.MethodPost} {
				if method == http.MethodPost && c.nodes[0].fallbackAt == 0 {
					continue // only a fallback shows that a POST is a read
				}
				synctest.Test(t, func(t *testing.T) {
					api, cluster := newScriptedClient(t, c.nodes)
					var answer string
					require.ErrorIs(t, api.Call(t.Context(), method, []string{"r"}, nil, &answer), c.err)
					require.Equal(t, c.answer, answer)
					require.Equal(t, c.asked, cluster.asked)
					require.Equal(t, c.warned, cluster.warned)
					require.Equal(t, "http://"+c.at, api.Node())
				})
			}
		})
	}
}

func TestHangingNodesDelayOnlySomeFallbacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, cluster := newScriptedClient(t, [3]scriptedNode{{fallbackAt: 5}, {hangs: true}, {hangs: true}})
		read := func() (answer string, took time.Duration) {
			began := time.Now()
			require.NoError(t, api.Call(t.Context(), http.MethodGet, []string{"r"}, nil, &answer))
			return answer, time.Since(began)
		}
		for _, want := range []time.Duration{2 * searchPatience, 0} {
			_, took := read()
			require.Equal(t, want, took)
		}
		cluster.nodes["b"].hangs = false
		time.Sleep(searchRest * 2 * searchPatience)
		answer, _ := read()
		require.Equal(t, "b", answer)
		require.Equal(t, "aa", cluster.warned)
	})
}
