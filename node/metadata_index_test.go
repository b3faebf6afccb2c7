package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// The leader drains the queue of the index without being asked, and a file is found by its GUID before, after, and after
// a restart.
func TestFilesAreFoundByGUIDWhileTheyAreIndexed(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.ExpiryInterval = time.Hour }) // no other work on indexes
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	c.must(http.MethodPost, "/rses/ONE", map[string]any{})
	var files []any
	for n := range 100 {
		files = append(files, map[string]any{"scope": "s", "name": fmt.Sprint("f", n), "bytes": 1, "meta": map[string]any{"guid": fmt.Sprintf("%032x", n)}})
	}
	c.must(http.MethodPost, "/dids/s/ds", map[string]any{"type": "DATASET", "rse": "ONE", "dids": files})
	requireFound := func() {
		t.Helper()
		guid := fmt.Sprintf("%032x", 42)
		require.JSONEq(t, `{"scope": "s", "name": "ds"}`, c.must(http.MethodGet, "/dids/"+guid+"/guid", nil))
		require.JSONEq(t, `"f42"`, c.must(http.MethodGet, "/dids/s/dids/search?type=file&guid="+guid, nil))
	}
	requireFound()
	require.Eventually(t, func() bool {
		return strings.Contains(c.must(http.MethodGet, "/metrics", nil), `dapple_fsm_commands_total{command="IndexLifetimes",outcome="done"} 1`)
	}, 30*time.Second, 50*time.Millisecond)
	requireFound()
	cluster.StopNode(0)
	cluster.StartNode(0)
	cluster.WaitReady()
	c.base = cluster.URLs()[0]
	requireFound()
}
