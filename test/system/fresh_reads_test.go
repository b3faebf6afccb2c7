package system

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The history of plain clients is linearizable while real processes are killed, stopped and paused.
// Without a majority, their reads are refused.
func TestHistoryOfProcesses(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	nodes := []*client{root.at(c.nodes[0]), root.at(c.nodes[1]), root.at(c.nodes[2])}
	h, stop := startHistory(t, nodes)
	files := startFileHistory(t, nodes)
	h.awaitMore(t, 5*operationsBetween)
	require.Empty(t, h.refusedReads(), "on a healthy cluster")

	leader := c.leader(root, c.nodes...)
	h.requireReadsThrough(t, nodes, leader, leader.kill)
	files.revokeNext()
	h.awaitMore(t, operationsBetween)
	leader.start()
	c.waitReady(leader)

	stopped := c.leader(root, c.nodes...)
	h.requireReadsThrough(t, nodes, stopped, stopped.terminate)
	stopped.start()
	c.waitReady(stopped)

	for _, p := range []*process{c.leader(root, c.nodes...), leader} {
		var resume func()
		h.requireReadsThrough(t, nodes, p, func() { resume = p.pause() })
		c.leader(root, c.others(p)...)
		files.revokeNext()
		h.awaitMore(t, pauseRounds)
		resume()
		c.waitReady(p)
		h.awaitMore(t, operationsBetween)
	}
	stop()
	h.requireLinearizable(t)
	files.finish()

	last := c.nodes[0]
	for _, p := range c.others(last) {
		p.kill()
	}
	require.Contains(t, string(root.must(t, http.MethodGet, "/scopes", nil, 503)), "consistency=local")
	root.must(t, http.MethodGet, "/scopes?consistency=local", nil, 200)
	c.nodes[1].start()
	require.Eventually(t, func() bool {
		code, _, _ := root.do(t.Context(), http.MethodGet, "/scopes", nil)
		return code == http.StatusOK
	}, patience, 20*time.Millisecond)
}

// Two of five voters are cut off, and neither notices that the others have a new leader: the old leader hangs in a
// write to its log, and its follower has a long timeout. That follower must not get a read index.
func TestHistoryBesideADeposedLeader(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var hang, hanging atomic.Bool
	release := make(chan struct{})
	c := newCutClusterOf(t, 5, func(cfg *node.Config) {
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease = time.Second, time.Second, time.Second
		if cfg.NodeID == "node1" {
			cfg.Timing.StallLimit = time.Hour
			cfg.RefuseAppend = func() error {
				if hang.Load() {
					hanging.Store(true)
					<-release
				}
				return nil
			}
		}
	})
	c.StopNode(1)
	c.Configure(1, func(cfg *node.Config) {
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Limits.Wait = time.Minute, time.Minute, readTime/2
	})
	c.StartNode(1)
	c.WaitReady()
	at := func(i int) *readLoad { return &readLoad{t: t, nodes: c.nodes[i : i+1]} }
	old, follower, majority := at(0), at(1), at(2)
	until := func(what string, done func() bool) { require.Eventually(t, done, patience, 50*time.Millisecond, what) }
	until("node1 leads", func() bool {
		code, _, err := c.nodes[0].do(t.Context(), http.MethodPut, "/cluster/leader", map[string]string{"member": "node1"})
		return err == nil && code == http.StatusOK
	})
	c.nodes[0].must(t, http.MethodPost, "/accounts/root/scopes/"+loadScope, nil, 201)
	h, r := &history{start: time.Now()}, old.newRegister()
	until("the follower has the register", func() bool { return h.read(follower, 1, r) && h.count() > 0 })

	var writing sync.WaitGroup
	defer writing.Wait()
	defer close(release)
	hang.Store(true)
	writing.Go(func() { h.write(old, 0, r, 1) })
	until("the leader hangs", hanging.Load)
	for _, other := range []string{"node3", "node4", "node5"} {
		c.net.Cut("node1", other)
		c.net.Cut("node2", other)
	}
	until("the majority accepts a write", func() bool { return h.write(majority, 2, r, 2) })
	until("the follower responds", func() bool { return h.read(follower, 1, r) })
	writing.Wait()
	h.requireLinearizable(t)
}
