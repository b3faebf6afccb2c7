package node_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// asOldRelease makes a node act as release 0.5.0.
func asOldRelease(cfg *node.Config) {
	cfg.Version, cfg.FeatureLevel, cfg.ServeOldLevels = "0.5.0", new(uint64(kv.Level12)), true
}

func asThisRelease(cfg *node.Config) {
	cfg.Version, cfg.FeatureLevel, cfg.ServeOldLevels, cfg.HoldFeatureLevel = "test", nil, false, false
}

func withHold(cfg *node.Config) { cfg.HoldFeatureLevel = true }

func restartWith(cluster *testcluster.Cluster, i int, changes ...func(*node.Config)) {
	cluster.StopNode(i)
	for _, change := range changes {
		cluster.Configure(i, change)
	}
	cluster.StartNode(i)
}

// awaitObstacle waits until the readiness probe and a read of the catalogue get 503 with all the texts.
func (c *client) awaitObstacle(texts ...string) {
	c.t.Helper()
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		for _, path := range []string{"/readyz", "/scopes"} {
			response, body := c.do(http.MethodGet, path, nil, nil)
			require.Equal(t, http.StatusServiceUnavailable, response.StatusCode, path)
			for _, text := range texts {
				require.Contains(t, body, text, path)
			}
		}
	}, 2*time.Minute, 20*time.Millisecond)
}

// documentedRoutes returns the methods and paths of the OpenAPI document, with a value for each variable.
func (c *client) documentedRoutes() (routes [][2]string) {
	var document struct{ Paths map[string]map[string]any }
	require.NoError(c.t, json.Unmarshal([]byte(c.must(http.MethodGet, "/openapi.json", nil)), &document))
	variable := regexp.MustCompile(`\{[^}]*\}`)
	for path, methods := range document.Paths {
		for _, method := range []string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete} {
			if methods[strings.ToLower(method)] != nil {
				routes = append(routes, [2]string{method, variable.ReplaceAllString(path, "x")})
			}
		}
	}
	return routes
}

func TestOldLevelServesOnlyOperators(t *testing.T) {
	t.Parallel()
	const hold = "the cluster has feature level 12, and this version serves the catalogue from level 20 on: member node1 holds the level"
	one := testcluster.Start(t, 1, asOldRelease)
	c := withScope(t, one.URLs()[0])

	var log testlog.Buffer
	admin, backups := testcluster.FreeAddress(t), t.TempDir()
	restartWith(one, 0, asThisRelease, withHold, func(cfg *node.Config) {
		cfg.AdminAddr, cfg.Logger = admin, slog.New(slog.NewTextHandler(&log, nil))
		cfg.ExpiryInterval, cfg.DigestInterval, cfg.ChangesTrimInterval = time.Millisecond, time.Millisecond, time.Millisecond
		cfg.Backups = node.BackupSchedule{To: backups, Interval: time.Second, Archive: true, ArchiveInterval: time.Millisecond}
	})
	c.awaitObstacle(hold)
	(&client{t: t, base: "http://" + admin, token: c.token}).awaitObstacle(hold)
	require.ErrorContains(t, one.Node(0).Ready(t.Context()), hold)

	c.login()
	require.Contains(t, c.must(http.MethodGet, "/cluster/status", nil), hold, "the status must not report accepted writes")
	metrics := c.must(http.MethodGet, "/metrics", nil)
	require.Contains(t, metrics, "\ndapple_cluster_accepts_writes 0\n")
	require.Contains(t, metrics, `dapple_cluster_writes_refused{cause="not_ready"} 1`)

	c.must(http.MethodPost, "/cluster/join-tokens", map[string]any{})
	appliedIndex := func() string {
		response, _ := c.do(http.MethodGet, "/cluster/status", nil, nil)
		return response.Header.Get(edge.HeaderIndex)
	}
	before := appliedIndex()
	require.NotEmpty(t, before)
	forOperators := regexp.MustCompile(`^/(auth/.*|cluster/.*|accounts/whoami|ping|healthz|metrics|openapi.json|docs.*|)$`)
	refused := 0
	for _, route := range c.documentedRoutes() {
		if forOperators.MatchString(route[1]) {
			continue
		}
		response, body := c.do(route[0], route[1], nil, map[string]string{"X-Dapple-Consistency": "local"})
		require.Equal(t, http.StatusServiceUnavailable, response.StatusCode, route)
		require.Contains(t, body, hold, route)
		refused++
	}
	require.Greater(t, refused, 100)
	require.Equal(t, before, appliedIndex(), "a request or periodic work has written to the log")
	_, page := c.do(http.MethodGet, "/ui/rses", nil, map[string]string{"Cookie": "dapple-console=" + c.token})
	require.Contains(t, page, hold)

	for _, path := range []string{
		"/", "/ping", "/healthz", "/metrics", "/accounts/whoami", "/auth/validate",
		"/cluster/status", "/cluster/feature-level", "/cluster/upgrade", "/cluster/settings", "/cluster/digest", "/cluster/backup",
	} {
		c.must(http.MethodGet, path, nil)
	}
	c.must(http.MethodPost, "/cluster/signing-keys", map[string]any{})
	response, body := c.do(http.MethodPut, "/cluster/settings/pause-deletions", map[string]any{"value": "true"}, map[string]string{"Idempotency-Key": "pause"})
	require.Equal(t, http.StatusOK, response.StatusCode, body)
	c.must(http.MethodPost, "/auth/revoke", map[string]any{"token": c.token})

	one.StopNode(0)
	require.Contains(t, log.String(), hold)
	require.NotContains(t, log.String(), "it is tried again", "the leader has attempted periodic work")
	made, err := os.ReadDir(backups)
	require.NoError(t, err)
	require.Empty(t, made)
}

func TestOldLevelNamesTheClock(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var clocks wallClocks
	one := testcluster.Start(t, 1, clocks.configure, asOldRelease)
	c := withScope(t, one.URLs()[0])
	one.StopNode(0)
	clocks.set(0, year)
	restartWith(one, 0, asThisRelease)
	soon(t, "no login", func() bool { c.login(); return c.token != "" })
	c.awaitObstacle("the cluster's clock is in doubt")
	c.must(http.MethodPut, "/cluster/time", map[string]any{"time": time.Now().Add(year)})
	one.WaitReady()
	c.login()
	c.must(http.MethodGet, "/scopes", nil)
}

func TestOldLevelNamesTheMembers(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	three := testcluster.Start(t, 3, asOldRelease)
	c := withScope(t, three.URLs()[0])
	restartWith(three, 0, asThisRelease)
	c.awaitObstacle("member node2 runs version 0.5.0", "member node3 runs version 0.5.0")

	soon(t, "node1 does not lead", func() bool {
		c.status(http.MethodPut, "/cluster/leader", map[string]any{"member": "node1"})
		var status struct{ Role string }
		require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/status", nil)), &status))
		return status.Role == "leader"
	})
	c.awaitObstacle("member node2 runs version 0.5.0")
	old := &client{t: t, base: three.URLs()[1], token: c.token}
	old.requireRefusal("serves the catalogue from level 20 on")

	restartWith(three, 1, asThisRelease, withHold)
	c.awaitObstacle("member node2 holds the level", "member node3 runs version 0.5.0")
	restartWith(three, 1, asThisRelease)
	three.StopNode(2)
	c.awaitObstacle("level 20 on: member node3 is unreachable")

	soon(t, "node3 is not removed", func() bool {
		return c.status(http.MethodDelete, "/cluster/members/node3", map[string]any{"force": true}) == http.StatusOK
	})
	three.WaitReady()
	old.addDataset("served", day)
}
