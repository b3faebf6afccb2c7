// Package testcluster runs a whole cluster in one process for tests.
package testcluster

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Root's identity in every test cluster.
const (
	User     = "ddmlab"
	Password = "secret"
)

// passwordHash is one of Password that is checked at once. Those of real clusters take tens of milliseconds of a core.
const passwordHash = "$argon2id$v=19$m=8,t=1,p=1$dGVzdCBjbHVzdGVy$PgH9J47TWlaxNTacyq+NHvphSNZLBdLuB+FWphTZb6A"

// patience bounds the wait for what must happen. It is much longer than that takes, also on a busy
// machine.
const patience = 2 * time.Minute

// Cluster is a set of nodes on loopback ports with folders that are removed at the end of the test.
type Cluster struct {
	t       testing.TB
	configs []node.Config
	nodes   []*node.Node
}

// Start starts n nodes, waits until all are ready and have a vote, so that a test may stop or cut off any
// of them, and stops them at the end of the test. The options change the configuration of each node before
// it starts.
func Start(t testing.TB, n int, options ...func(*node.Config)) *Cluster {
	t.Helper()
	c := &Cluster{t: t, nodes: make([]*node.Node, n)}
	logger := watchIgnoredKeys(t, logOfFailure(t))
	dir := t.TempDir()
	var join, listen []string
	for range n {
		join, listen = append(join, FreeAddress(t)), append(listen, FreeAddress(t))
	}
	for i := range n {
		name := "node" + strconv.Itoa(i+1)
		cfg := node.Config{
			NodeID: name, DataDir: filepath.Join(dir, name),
			HTTPAddr: listen[i], HTTPAdvertise: "http://" + listen[i], ClusterAddr: join[i], ClusterAdvertise: join[i],
			BootstrapExpect: n, Join: join, RootUser: User, RootPassword: Password,
			Console: true, Version: "test", Logger: logger.With("node", name),
		}
		cfg.CacheBytes = 8 << 20
		cfg.Timing = timingFor(n)
		cfg.ClusterLimits.MinFreeDisk = -1
		for _, option := range options {
			option(&cfg)
		}
		if cfg.RootPassword == Password {
			cfg.RootPasswordHash = passwordHash
		}
		c.configs = append(c.configs, cfg)
	}
	t.Cleanup(c.stop)
	forming := !c.hasFolder()
	for i := range n {
		c.StartNode(i)
	}
	c.WaitReady()
	if forming { // who joins a cluster that exists gets a vote after a minute
		c.waitVoters()
	}
	return c
}

// hasFolder reports whether a node is to start from the data folder of another cluster.
func (c *Cluster) hasFolder() bool {
	return slices.ContainsFunc(c.configs, func(cfg node.Config) bool {
		entries, err := os.ReadDir(cfg.DataDir)
		return err == nil && len(entries) > 0
	})
}

// logOfFailure returns a logger whose warnings and errors are shown if the test fails.
func logOfFailure(t testing.TB) *slog.Logger {
	var log testlog.Buffer
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("warnings and errors of the nodes:\n%s", log.String())
		}
	})
	return slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

// FreeAddress returns an address of the loopback interface on which the test may start a server,
// stop it and start it again. The system does not assign its port to another program until the test
// ends.
func FreeAddress(t testing.TB) string {
	t.Helper()
	reserved, err := ports.Reserve()
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, reserved.Release()) })
	return reserved.Address
}

// StartNode starts a node that is stopped.
func (c *Cluster) StartNode(i int) {
	c.t.Helper()
	n, err := node.Start(context.Background(), c.configs[i])
	require.NoError(c.t, err)
	c.nodes[i] = n
}

// Configure changes the configuration that a stopped node starts with.
func (c *Cluster) Configure(i int, change func(*node.Config)) { change(&c.configs[i]) }

// Node returns a node, nil if it is stopped.
func (c *Cluster) Node(i int) *node.Node { return c.nodes[i] }

// StopNode stops a node; its folder stays.
func (c *Cluster) StopNode(i int) {
	c.t.Helper()
	if n := c.nodes[i]; n != nil {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		require.NoError(c.t, n.Close(ctx))
		c.nodes[i] = nil
	}
}

func (c *Cluster) stop() {
	for i := range c.nodes {
		c.StopNode(i)
	}
}

// URLs returns the base URLs of all nodes.
func (c *Cluster) URLs() []string {
	urls := make([]string, len(c.configs))
	for i := range c.configs {
		urls[i] = c.configs[i].HTTPAdvertise
	}
	return urls
}

// WaitReady waits until every running node is ready.
func (c *Cluster) WaitReady() {
	c.t.Helper()
	for i, n := range c.nodes {
		if n != nil {
			url := c.configs[i].HTTPAdvertise + "/readyz"
			require.Eventually(c.t, func() bool { return ready(url) }, patience, 20*time.Millisecond, "%s is not ready", url)
		}
	}
}

// waitVoters waits until every node knows that all have a vote. A node that was late to the forming of the
// cluster gets its own some time after it is ready.
func (c *Cluster) waitVoters() {
	c.t.Helper()
	want := fmt.Sprintf("\ndapple_cluster_voters %d\n", len(c.nodes))
	for _, url := range c.URLs() {
		require.Eventually(c.t, func() bool {
			status, body := get(url + "/metrics")
			return status == http.StatusOK && strings.Contains(body, want)
		}, patience, 20*time.Millisecond, "%s does not see %d voters", url, len(c.nodes))
	}
}

func ready(url string) bool {
	status, _ := get(url)
	return status == http.StatusOK
}

// get returns the status and body of an answer, 0 if there is none.
func get(url string) (status int, body string) {
	client := http.Client{Timeout: 3 * time.Second}
	response, err := client.Get(url)
	if err != nil {
		return 0, ""
	}
	defer response.Body.Close()
	b, err := io.ReadAll(response.Body)
	if err != nil {
		return 0, ""
	}
	return response.StatusCode, string(b)
}

// timingFor returns the timeouts for a cluster of n nodes. Short timeouts elect the first leader sooner, but let a stall
// of the process cause another election.
func timingFor(n int) cluster.Timing {
	switch {
	case n == 1:
		return cluster.Timing{Heartbeat: 20 * time.Millisecond, Election: 20 * time.Millisecond, Lease: 20 * time.Millisecond}
	case testrun.Long(), testing.Short(): // CI runs both on a busy machine, or with the race detector
		return cluster.Timing{Heartbeat: time.Second, Election: time.Second, Lease: time.Second}
	}
	return cluster.Timing{Heartbeat: 300 * time.Millisecond, Election: 300 * time.Millisecond, Lease: 200 * time.Millisecond}
}
