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

	"github.com/stretchr/testify/require"
)

// scriptedNode responds to every request in the same way. Its body is its name.
type scriptedNode struct {
	status          int // 0 means 200
	fallsBack, down bool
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
	// Healthy nodes name the level local too.
	header := http.Header{"X-Dapple-Node": {name}, "X-Dapple-Consistency": {"local"}, "Retry-After": {"1"}}
	status := cmp.Or(node.status, http.StatusOK)
	if node.busyFor--; node.busyFor >= 0 {
		status = http.StatusServiceUnavailable
	} else if node.fallsBack {
		header.Set("X-Dapple-Fallback", "true")
	}
	return &http.Response{StatusCode: status, Header: header, Body: io.NopCloser(strings.NewReader(strconv.Quote(name))), Request: r}, nil
}

func newScriptedClient(t *testing.T, nodes [3]scriptedNode, acceptsFallbacks bool) (*Client, *scriptedCluster) {
	t.Helper()
	s := &scriptedCluster{nodes: map[string]*scriptedNode{"a": &nodes[0], "b": &nodes[1], "c": &nodes[2]}}
	cfg := Config{URLs: []string{"http://a", "http://b", "http://c"}, Token: "token", Transport: s}
	if acceptsFallbacks {
		cfg.OnFallback = func(_ context.Context, node string) { s.warned += strings.TrimPrefix(node, "http://") }
	}

	c, err := New(cfg)
	require.NoError(t, err)
	return c, s
}

func TestFallbackCountsAsARefusal(t *testing.T) {
	stale, stale404, down := scriptedNode{fallsBack: true}, scriptedNode{status: 404, fallsBack: true}, scriptedNode{down: true}
	for name, c := range map[string]struct {
		nodes                 [3]scriptedNode
		optsIn                bool
		answer, asked, warned string
		err                   error
	}{
		"a cut-off node":      {nodes: [3]scriptedNode{stale}, answer: "b", asked: "ab"},
		"and a dead node":     {nodes: [3]scriptedNode{stale, down}, answer: "c", asked: "abc"},
		"a stale 404":         {nodes: [3]scriptedNode{stale404}, answer: "b", asked: "ab"},
		"a stale 401":         {nodes: [3]scriptedNode{{status: 401, fallsBack: true}}, answer: "b", asked: "ab"},
		"a fresh 404":         {nodes: [3]scriptedNode{stale, {status: 404}}, err: ErrNotFound, asked: "ab"},
		"a busy majority":     {nodes: [3]scriptedNode{stale, {busyFor: 1}, {busyFor: 1}}, answer: "b", asked: "abcab"},
		"all fall back":       {nodes: [3]scriptedNode{stale, stale404, stale}, err: ErrBusy, asked: "abcabcab"},
		"the others are dead": {nodes: [3]scriptedNode{stale, down, down}, err: ErrBusy, asked: "abcabcab"},

		"OnFallback, and a fresh node": {optsIn: true, nodes: [3]scriptedNode{stale, stale}, answer: "c", asked: "abc"},
		"OnFallback, and dead nodes":   {optsIn: true, nodes: [3]scriptedNode{stale, down, down}, answer: "a", asked: "abca", warned: "a"},
		"OnFallback, and a stale 404":  {optsIn: true, nodes: [3]scriptedNode{stale404, down, down}, err: ErrNotFound, asked: "abca", warned: "a"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, method := range []string{http.MethodGet, http.MethodPost} {
				synctest.Test(t, func(t *testing.T) {
					api, cluster := newScriptedClient(t, c.nodes, c.optsIn)
					var answer string
					require.ErrorIs(t, api.Call(t.Context(), method, []string{"r"}, nil, &answer), c.err)
					require.Equal(t, c.answer, answer)
					require.Equal(t, c.asked, cluster.asked)
					require.Equal(t, c.warned, cluster.warned)
				})
			}
		})
	}
}

func TestLoginMayFallBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, cluster := newScriptedClient(t, [3]scriptedNode{{fallsBack: true}}, false)
		require.NoError(t, api.Call(t.Context(), http.MethodGet, []string{"auth", "validate"}, nil, nil))
		require.Equal(t, "a", cluster.asked)
	})
}
