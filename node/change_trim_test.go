package node_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// TestOldChangesGo keeps next to nothing of the feed: on every node what came first is soon gone,
// and what comes is still there.
func TestOldChangesGo(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.ChangesTrimInterval, cfg.ChangesMaxBytes = 20*time.Millisecond, 200
	})
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	for _, scope := range []string{"a", "b", "c", "d", "e", "f", "g", "h", "i"} {
		c.must(http.MethodPost, "/accounts/root/scopes/"+scope, nil)
	}
	for _, url := range cluster.URLs() {
		at := &client{t: t, base: url, token: c.token}
		require.Eventually(t, func() bool {
			response, text := at.do(http.MethodGet, "/changes?since=1&follow=false", nil, nil)
			return response.StatusCode == http.StatusGone && strings.Contains(text, `"oldest":`)
		}, time.Minute, 20*time.Millisecond, url)
	}
	last := c.must(http.MethodGet, "/changes?follow=false", nil)
	require.Contains(t, last, "heartbeat")
}
