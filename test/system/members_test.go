package system

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// exitRemoved is the exit code of a node that is no longer a member.
const exitRemoved = 20

// add makes one more process, which joins those that are there, and starts it.
func (c *cluster) add(name string, extra ...string) *process {
	c.t.Helper()
	first := c.nodes[0]
	p := &process{
		t: c.t, name: name, http: testcluster.FreeAddress(c.t), cluster: testcluster.FreeAddress(c.t), join: first.join, extra: extra,
		dir: filepath.Join(filepath.Dir(first.dir), name),
	}
	c.t.Cleanup(p.kill)
	p.start()
	return p
}

// waitExit waits until a process has ended by itself and returns its exit code.
func (p *process) waitExit() int {
	p.t.Helper()
	select {
	case <-p.exited:
	case <-time.After(patience):
		require.Fail(p.t, "the process does not end", p.name)
	}
	p.exited = nil
	return p.cmd.ProcessState.ExitCode()
}

// waitRole waits until a member has a role, "" for none.
func (c *cluster) waitRole(root *client, name, role string) {
	c.t.Helper()
	require.Eventually(c.t, func() bool {
		s, err := root.status(c.t.Context())
		if err != nil {
			return false
		}
		for _, m := range s.Members {
			if m.Name == name {
				return m.Role == role
			}
		}
		return role == ""
	}, patience, 50*time.Millisecond, "%s is not %q", name, role)
}

// lead makes a node lead. A follower that has only just started may not take over at the first try.
func (c *cluster) lead(root *client, p *process) {
	c.t.Helper()
	require.Eventually(c.t, func() bool {
		code, _, err := root.do(c.t.Context(), http.MethodPut, "/cluster/leader", map[string]string{"member": p.name})
		return err == nil && code == http.StatusOK
	}, patience, 500*time.Millisecond, "%s does not lead", p.name)
}

// reads reads a file at each node without a pause until it is stopped, and fails the test where one
// read fails.
func reads(t *testing.T, root *client, nodes []*process, path string) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var readers sync.WaitGroup
	for _, p := range nodes {
		at, count := root.at(p), 0
		readers.Go(func() {
			for ; ctx.Err() == nil && !t.Failed(); count++ {
				code, answer, err := at.do(context.WithoutCancel(ctx), http.MethodGet, path, nil)
				if err != nil || code != http.StatusOK {
					t.Errorf("a read at %s failed: %d %s %v", p.name, code, answer, err)
				}
			}
			t.Logf("%d reads at %s", count, p.name)
		})
	}
	stop = func() {
		cancel()
		readers.Wait()
	}
	t.Cleanup(stop)
	return stop
}

// TestGrowAndShrink takes a cluster from three nodes to five and back, and moves its leader, while
// clients read and write: no read fails, and no write is lost.
func TestGrowAndShrink(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	l := startLoad(t, root, c.nodes)
	require.True(t, l.once(t.Context(), root, l.registered, "steady", "/replicas", registration(loadRSE, loadScope, "steady")))
	for _, p := range c.nodes {
		require.Eventually(t, func() bool { return root.at(p).existing(t, loadScope, []string{"steady"})["steady"] }, patience, 10*time.Millisecond)
	}
	stop := reads(t, root, c.nodes, "/replicas/"+loadScope+"/steady")
	l.waitWrites(100)

	fourth := c.add("n4")
	c.waitRole(root, "n4", "learner")   // it has not been stable for long enough
	require.Eventually(t, func() bool { // 503 until it has caught up, and the others may not know the account's token yet
		code, _, err := root.do(t.Context(), http.MethodPut, "/cluster/members/n4", map[string]string{"role": "voter"})
		return err == nil && code == http.StatusOK
	}, patience, 100*time.Millisecond, "n4 is not promoted")
	fifth := c.add("n5")
	c.waitVoters(root, 5) // at once: five tolerate more than four
	l.waitWrites(100)

	for _, p := range c.nodes {
		c.lead(root, p)
		l.waitWrites(50)
	}
	for _, p := range []*process{fifth, fourth} {
		root.must(t, http.MethodDelete, "/cluster/members/"+p.name, nil, 200)
		require.Equal(t, exitRemoved, p.waitExit())
		l.waitWrites(50)
	}
	c.waitVoters(root, 3)
	stop()
	l.stop()
	c.requireEqualDigests(root)
	for _, p := range c.nodes {
		l.verify(root.at(p))
	}
}

// A node that was removed while it was down learns that when it comes back, and how to join again.
func TestRemovedNodeLearnsOfItsRemoval(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	gone := c.nodes[2]
	gone.terminate()
	for _, refused := range []string{"n1", "n2"} { // the last majority
		answer := root.must(t, http.MethodDelete, "/cluster/members/"+refused, map[string]any{"force": true}, 409)
		require.Contains(t, string(answer), "3 voters, 2 reachable: removing "+refused+" leaves 2 voters of which 1 is reachable, 2 are needed")
	}
	root.must(t, http.MethodDelete, "/cluster/members/n3", nil, 200)
	c.waitRole(root, "n3", "")

	gone.start()
	require.Equal(t, exitRemoved, gone.waitExit())
	log, err := os.ReadFile(gone.dir + ".log")
	require.NoError(t, err)
	for _, text := range []string{"was removed from the cluster", "move " + gone.dir + " aside", "dapple cluster join"} {
		require.Contains(t, string(log), text)
	}
	gone.wipe()
	gone.start()
	c.waitReady(gone)
	c.waitVoters(root, 3)
}

// A learner has the data and never votes: not when it has long caught up, and not when it could
// make a majority.
func TestReadReplicaNeverVotes(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "replica", "REPLICA")
	c.waitVoters(root, 3)
	replica := c.add("r1", "--learner")
	c.waitReady(replica)
	c.waitRole(root, "r1", "learner")
	at := root.at(replica)
	at.must(t, http.MethodPost, "/replicas", registration("REPLICA", "replica", "one"), 201)
	at.must(t, http.MethodGet, "/replicas/replica/one", nil, 200)
	answer := root.must(t, http.MethodPut, "/cluster/members/r1", map[string]string{"role": "voter"}, 409)
	require.Contains(t, string(answer), "--learner")

	// Under another leader too.
	for _, p := range c.nodes[:2] {
		c.lead(root, p)
		require.Equal(t, p, c.leader(root, c.nodes...))
	}
	for _, p := range c.nodes[1:] {
		p.kill()
	}
	require.Never(t, func() bool { // two of four nodes are there, and one of three voters
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		code, _, err := at.do(ctx, http.MethodPost, "/replicas", registration("REPLICA", "replica", "two"))
		return err == nil && code == http.StatusCreated
	}, 5*time.Second, 200*time.Millisecond, "the replica has voted")
	at.must(t, http.MethodGet, "/replicas/replica/one?consistency=local", nil, 200)
	for _, p := range c.nodes[1:] {
		p.start()
	}
	c.waitReady(c.nodes...)
	c.waitRole(root, "r1", "learner")
}

// A node whose name leads to another address is found there, without a change of any setting.
func TestNameWithAnotherAddress(t *testing.T) {
	t.Parallel()
	if os.Getuid() != 0 {
		t.Skip("only root can give processes an /etc/hosts of their own")
	}
	c := newCluster(t, 3)
	hosts := filepath.Join(t.TempDir(), "hosts")
	resolve := func(address string) {
		// In place: the mounts of the processes are of this very file.
		require.NoError(t, os.WriteFile(hosts, fmt.Appendf(nil, "127.0.0.1 localhost\n%s moving.example\n", address), 0o644))
	}
	resolve("127.0.0.1")
	moving := c.nodes[2]
	_, port, err := net.SplitHostPort(moving.cluster)
	require.NoError(t, err)
	join := append([]string{}, c.nodes[0].join...)
	join[2] = "moving.example:" + port
	for _, p := range c.nodes {
		p.hosts, p.join = hosts, join
	}
	moving.extra = []string{"--cluster-advertise", join[2], "--cluster-insecure"}
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "moving", "MOVING")
	c.waitVoters(root, 3)
	moving.terminate()
	resolve("127.0.0.2")
	moving.cluster = "127.0.0.2:" + port
	moving.start()
	c.waitReady(moving)
	root.at(moving).must(t, http.MethodPost, "/replicas", registration("MOVING", "moving", "one"), 201)
	c.lead(root, moving)
	root.must(t, http.MethodPost, "/replicas", registration("MOVING", "moving", "two"), 201)
	c.waitVoters(root, 3)
}

// A node that comes back at another address tells the others.
func TestNodeAtAnotherAddress(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "moved", "MOVED")
	c.waitVoters(root, 3)
	moved := c.nodes[2]
	moved.terminate()
	moved.cluster, moved.http = testcluster.FreeAddress(t), testcluster.FreeAddress(t)
	moved.start()
	c.waitReady(moved)
	root.at(moved).must(t, http.MethodPost, "/replicas", registration("MOVED", "moved", "one"), 201)
	c.nodes[1].kill() // so that the moved one is needed
	root.must(t, http.MethodPost, "/replicas", registration("MOVED", "moved", "two"), 201)
	require.Eventually(t, func() bool { // the leader may reach the node before it has corrected the membership
		_, status, _ := root.do(t.Context(), http.MethodGet, "/cluster/status", nil)
		return strings.Contains(string(status), moved.cluster)
	}, patience, 50*time.Millisecond)
}

// A leader that stops gracefully hands over first, so writes at the other nodes resume at once.
func TestStoppedLeaderHandsOver(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	leader := c.leader(root, c.nodes...)
	leader.terminate()
	log, err := os.ReadFile(leader.dir + ".log")
	require.NoError(t, err)
	require.Equal(t, 1, strings.Count(string(log), "leadership was handed over"), "%s", log)
	leader.start()
	c.waitReady(c.nodes...)
}
