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

// The leader declares a replica bad that was reported often enough.
func TestSuspiciousReplicaBecomesBad(t *testing.T) {
	t.Parallel()
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.ExpiryInterval = 20 * time.Millisecond })
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	for _, rse := range []string{"ONE", "TWO"} {
		c.must(http.MethodPost, "/rses/"+rse, map[string]any{})
		c.must(http.MethodPost, "/replicas", map[string]any{"rse": rse, "files": []any{map[string]any{"scope": "s", "name": "a", "bytes": 1}}})
	}
	c.must(http.MethodPost, "/rses/ONE/attr/enable_suspicious_file_recovery", map[string]any{"value": true})
	for range 5 {
		c.must(http.MethodPost, "/replicas/suspicious", map[string]any{
			"pfns": []any{map[string]string{"scope": "s", "name": "a", "rse": "ONE"}}, "reason": "odd",
		})
	}
	require.Eventually(t, func() bool {
		return strings.Contains(c.must(http.MethodGet, "/replicas/bad/states?state=B", nil), `"ONE"`)
	}, time.Minute, 20*time.Millisecond)
}
