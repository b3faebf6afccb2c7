package node_test

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// TestFeatureLevelRises replaces the nodes of a cluster that an earlier program formed one by one:
// what needs the level is refused until the last member knows it, and works on every node soon
// after.
func TestFeatureLevelRises(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	cluster := testcluster.Start(t, 3, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64), true })
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	set := func(url string) int {
		at := &client{t: t, base: url, token: c.token}
		response, _ := at.do(http.MethodDelete, "/cluster/settings/name-schema", nil, nil)
		return response.StatusCode
	}
	for i, url := range cluster.URLs() {
		require.Equal(t, http.StatusServiceUnavailable, set(url), "%d nodes are new", i)
		cluster.StopNode(i)
		cluster.Configure(i, func(cfg *node.Config) { cfg.FeatureLevel = nil })
		cluster.StartNode(i)
		cluster.WaitReady()
	}
	for _, url := range cluster.URLs() {
		require.Eventually(t, func() bool { return set(url) == http.StatusOK }, 30*time.Second, 50*time.Millisecond, url)
	}
}

// One node that holds the level is enough, whichever node leads.
func TestHeldFeatureLevel(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, 3} {
		t.Run(strconv.Itoa(size), func(t *testing.T) {
			t.Parallel()
			cluster := testcluster.Start(t, size, func(cfg *node.Config) { cfg.FeatureLevel, cfg.ServeOldLevels = new(uint64(kv.Level10)), true })
			restart := func(i int, hold bool) {
				cluster.StopNode(i)
				cluster.Configure(i, func(cfg *node.Config) { cfg.FeatureLevel, cfg.HoldFeatureLevel = nil, hold })
				cluster.StartNode(i)
				cluster.WaitReady()
				_, metrics := (&client{t: t, base: cluster.URLs()[i]}).do(http.MethodGet, "/metrics", nil, nil)
				require.Contains(t, metrics, "\ndapple_feature_level_held "+map[bool]string{false: "0", true: "1"}[hold])
			}
			// raise does the leader's periodic work now, and returns the level afterwards.
			raise := func() (level uint64) {
				for i := range size {
					level = max(level, cluster.Node(i).RaiseFeaturesNow(t.Context()))
				}
				return level
			}
			for i := range size {
				restart(i, i == 0)
			}
			require.Eventually(t, func() bool { // until only the hold keeps the level from rising
				levels := cluster.Node(0).ReportedLevels(t.Context())
				return len(levels) == size && (size == 1 || min(levels["node2"], levels["node3"]) == kv.NewestFeatureLevel)
			}, time.Minute, 20*time.Millisecond)
			require.EqualValues(t, kv.Level10, raise())
			restart(0, true)
			require.EqualValues(t, kv.Level10, raise())
			restart(0, false)
			require.Eventually(t, func() bool { return raise() == kv.NewestFeatureLevel }, time.Minute, 20*time.Millisecond)
			restart(0, true) // a flag that comes too late does no harm
			require.EqualValues(t, kv.NewestFeatureLevel, raise())
		})
	}
}
