package node_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// After an upgrade, the status shows that indexes are missing until the leader has built them. Dumps are the same at each stage.
func TestLeaderBuildsTheIndexesOfAnUpgrade(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.Level10)), true })
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/s", nil)
	c.must(http.MethodPost, "/rses/ONE", map[string]any{})
	c.must(http.MethodPost, "/replicas", map[string]any{"rse": "ONE", "files": []any{map[string]any{"scope": "s", "name": "f", "bytes": 1}}})
	dump := c.must(http.MethodGet, "/dumps/replicas?rse_expression=ONE", nil)
	require.Contains(t, dump, "ONE\ts\tf\t")
	for _, interval := range []time.Duration{time.Hour, 20 * time.Millisecond} {
		cluster.StopNode(0)
		cluster.Configure(0, func(cfg *node.Config) {
			cfg.FeatureLevel, cfg.ServeOldLevels, cfg.ExpiryInterval = nil, false, interval
		})
		cluster.StartNode(0)
		cluster.WaitReady()
		c.base = cluster.URLs()[0]
		require.Eventually(t, func() bool {
			return strings.Contains(c.must(http.MethodGet, "/cluster/status", nil), "indexed_percent") == (interval == time.Hour)
		}, time.Minute, 20*time.Millisecond)
		require.Equal(t, dump, c.must(http.MethodGet, "/dumps/replicas?rse_expression=ONE", nil))
	}
}
