package system

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

var loud = regexp.MustCompile(`(?m)^.*level=(WARN|ERROR).*$`)

// requireQuiet requires that no node has logged anything above INFO so far.
func (c *cluster) requireQuiet(when string) {
	c.t.Helper()
	for _, p := range c.nodes {
		b, err := os.ReadFile(p.dir + ".log")
		require.NoError(c.t, err)
		require.Contains(c.t, string(b), "level=INFO", "%s logs", p.name)
		require.Empty(c.t, loud.FindAllString(string(b), -1), "%s, %s", p.name, when)
	}
}

var raftState = regexp.MustCompile(`entering (\w+) state`)

// awaitNoCandidate waits until every node has left the last election. If a leader exits before its successor has asked
// for votes, another voter stands too, and stays a candidate until its timer ends. Raft ignores a handover to it.
func (c *cluster) awaitNoCandidate() {
	c.t.Helper()
	require.EventuallyWithT(c.t, func(t *assert.CollectT) {
		for _, p := range c.nodes {
			b, err := os.ReadFile(p.dir + ".log")
			require.NoError(t, err)

			states := raftState.FindAllSubmatch(b, -1)
			require.NotEmpty(t, states, p.name)
			require.NotEqual(t, "candidate", string(states[len(states)-1][1]), p.name)
		}
	}, time.Minute, 20*time.Millisecond)
}

// joined makes one more process, which joins the cluster.
func (c *cluster) joined() *process {
	c.t.Helper()
	p := &process{
		t: c.t, name: "n" + strconv.Itoa(len(c.nodes)+1), http: testcluster.FreeAddress(c.t), cluster: testcluster.FreeAddress(c.t),
		join: c.nodes[0].join, extra: c.nodes[0].extra, nice: c.nodes[0].nice,
	}
	p.dir = filepath.Join(filepath.Dir(c.nodes[0].dir), p.name)
	c.t.Cleanup(p.kill)
	c.nodes = append(c.nodes, p)
	p.start()
	c.waitReady(p)
	return p
}

// A healthy cluster logs nothing above INFO on any node, with or without TLS between the nodes,
// while it forms, admits a fourth node, restarts each node in turn, and stops and starts as a
// whole. A client writes during the first round of restarts.
//
// On a busy machine, a node may get no processor for half a second. Its warning about a silent leader, a slow request
// or slow certificate files would be right. So the nodes get longer timeouts, and a higher priority than other tests.
func TestHealthyClusterIsQuiet(t *testing.T) {
	patient := []string{"--heartbeat-timeout", "2s", "--election-timeout", "2s", "--slow-request", "1m"}
	t.Run("plain", func(t *testing.T) {
		t.Parallel()
		requireQuietLife(t, newCluster(t, 3, patient...))
	})
	t.Run("TLS", func(t *testing.T) {
		t.Parallel()
		authority := testcert.NewAuthority(t)
		authority.Lifetime = 90 * 24 * time.Hour // a node warns of a certificate that ends within 14 days
		files := authority.Issue(t, authority, "localhost", "127.0.0.1")
		secured := append(slices.Clone(patient), "--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca", files.CA)
		requireQuietLife(t, newCluster(t, 3, secured...))
	})
}

func requireQuietLife(t *testing.T, c *cluster) {
	t.Helper()
	for _, p := range c.nodes {
		p.nice = "-5"
	}
	c.start()
	root := login(t, c.nodes[0])
	root.prepare(t, "quiet", "QUIET")
	c.waitVoters(root, 3)
	c.requireQuiet("after the start")

	c.promoteAtOnce(root)
	c.joined()
	c.waitVoters(root, 4)
	c.requireQuiet("after the join of a fourth node")

	for i, p := range c.nodes {
		c.awaitNoCandidate()
		p.terminate()
		other := c.nodes[(i+1)%len(c.nodes)]
		root.at(other).must(t, "POST", "/replicas", registration("QUIET", "quiet", "file"+strconv.Itoa(i)), 201)
		p.start()
		c.waitReady(p)
	}
	c.requireQuiet("after the restart of each node in turn")

	for _, p := range c.nodes[2:] { // without writes
		c.awaitNoCandidate()
		p.terminate()
		p.start()
		c.waitReady(p)
	}
	c.requireQuiet("after a restart without writes")

	c.awaitNoCandidate()
	leader := c.leader(root, c.nodes...)
	leader.terminate()
	b, err := os.ReadFile(leader.dir + ".log")
	require.NoError(t, err)
	require.Contains(t, string(b), "leadership was handed over")
	leader.start()
	c.waitReady(leader)
	c.requireQuiet("after the restart of the leader")

	c.stopLeaderLast(root)
	c.requireQuiet("after the stop of all, with the leader last")
	for _, p := range c.nodes {
		p.start()
	}
	c.waitReady(c.nodes...)
	c.requireQuiet("after the start of all")

	for i, p := range c.nodes {
		if hasMajority := i < len(c.nodes)/2; hasMajority {
			c.awaitNoCandidate()
		}
		p.terminate()
	}
	c.requireQuiet("after the stop of all, in the order of their names")
}

// stopLeaderLast stops all nodes in the same term. Another order can cut off a handover, and leave the successor a term
// ahead of the majority. At the next start, that node may depose the first leader, which rightly warns of it.
func (c *cluster) stopLeaderLast(root *client) {
	c.t.Helper()
	c.awaitNoCandidate()
	leader := c.leader(root, c.nodes...)

	for _, p := range c.nodes {
		if p != leader {
			p.terminate()
		}
	}
	leader.terminate()
}

// A node that dies without a word is warned of: what is quiet in a healthy cluster is not when something fails.
func TestNodeFailureIsLogged(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	leader := c.leader(root, c.nodes...)
	var dead *process
	for _, p := range c.nodes {
		if p != leader {
			dead = p
		}
	}
	dead.kill()
	require.Eventually(t, func() bool {
		b, err := os.ReadFile(leader.dir + ".log")
		require.NoError(t, err)
		for _, line := range loud.FindAllString(string(b), -1) {
			if strings.Contains(line, dead.name+" cannot be reached") {
				return true
			}
		}
		return false
	}, waitLimit, waitStep, "the leader warns of the dead node")
}
