package system

import (
	"flag"
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

var (
	historyKills  = flag.Int("leader-kills", 8, "number of kills of TestHistoryAcrossLeaderKills")
	silentLeaders = flag.Int("silent-leaders", 6, "number of faults of TestHistoryAcrossSilentLeaders")
)

// killsPerCluster bounds the length of one history, because the check's memory grows with its square.
const killsPerCluster = 10

// The history of plain clients is linearizable while one leader after the other is killed.
func TestHistoryAcrossLeaderKills(t *testing.T) {
	t.Parallel()
	sizes := []int{3, 3, 5, 3, 5}
	each := min(killsPerCluster, (*historyKills+2)/3)
	for i := 0; i*each < *historyKills; i++ {
		nodes := sizes[i%len(sizes)]
		t.Run(fmt.Sprintf("%d nodes", nodes), func(t *testing.T) {
			newCluster(t, nodes).failLeaders(min(each, *historyKills-i*each), killUntilRepair, othersServe)
		})
	}
}

// The same holds if no refused connection reveals the fault. A leader that is only cut off keeps serving clients while
// its successor is elected.
func TestHistoryAcrossSilentLeaders(t *testing.T) {
	t.Parallel()
	faults := []struct {
		name    string
		prepare func(t *testing.T, nodes int) (*cluster, leaderFault)
	}{{"behind a proxy", killsBehindProxies}, {"dead host", deadHosts}, {"cut off", cutOffHosts}}
	sizes := []int{3, 3, 5, 5}
	each := min(killsPerCluster, (*silentLeaders+2)/3)
	for i := 0; i*each < *silentLeaders; i++ {
		fault, nodes := faults[i%len(faults)], sizes[i%len(sizes)]
		t.Run(fmt.Sprintf("%s, %d nodes", fault.name, nodes), func(t *testing.T) {
			c, fail := fault.prepare(t, nodes)
			c.failLeaders(min(each, *silentLeaders-i*each), fail, othersServe)
		})
	}
}

// leaderFault makes a leader fail until repair is called.
type leaderFault func(leader *process) (repair func())

func killUntilRepair(leader *process) (repair func()) {
	leader.kill()
	return leader.start
}

func killsBehindProxies(t *testing.T, nodes int) (*cluster, leaderFault) {
	c := newCluster(t, nodes, "--min-free-disk", "0")
	for _, p := range c.nodes {
		p.listen = testcluster.FreeAddress(t)
		proxy, err := testproxy.ListenTCP(p.cluster, p.listen)
		require.NoError(t, err)
		t.Cleanup(func() { proxy.Close() })
	}
	return c, killUntilRepair
}

func cutOffHosts(t *testing.T, nodes int) (*cluster, leaderFault) {
	l := newHosts(t, nodes, "--cluster-insecure", "--min-free-disk", "0")
	return l.cluster, func(leader *process) func() {
		// One command cuts all of the leader's links at the same moment.
		l.rule(leader, `tcp dport != 8080 drop
			add chain inet cut leaving { type filter hook output priority 0; }
			add rule inet cut leaving tcp sport != 8080 drop`)
		return l.heal
	}
}

func deadHosts(t *testing.T, nodes int) (*cluster, leaderFault) {
	c, cutOff := cutOffHosts(t, nodes)
	return c, func(leader *process) func() {
		heal := cutOff(leader)
		leader.kill()
		return func() {
			heal()
			leader.start()
		}
	}
}

// readsInFault says what the other nodes may do with default reads while the leader fails.
type readsInFault int

const (
	othersServe     readsInFault = iota
	othersMayRefuse              // the fault may hit them too
)

// failLeaders requires that the surviving nodes accept a write after each fault, that all nodes serve reads between the
// faults, and that the history is linearizable.
func (c *cluster) failLeaders(faults int, fail leaderFault, reads readsInFault) {
	t := c.t
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, len(c.nodes))
	var nodes, earlier []*client
	for _, p := range c.nodes {
		node := root.at(p)
		nodes = append(nodes, node)
		if p.program != "" {
			earlier = append(earlier, node)
		}
	}
	h, stop := startHistory(t, nodes, earlier...)
	for i := range faults {
		h.awaitMore(t, operationsBetween)
		leader := c.leader(root, c.nodes...)
		var repair func()
		if reads == othersServe {
			h.requireReadsThrough(t, nodes, leader, func() { repair = fail(leader) })
		} else {
			repair = fail(leader)
		}
		for _, p := range c.others(leader) {
			root.at(p).must(t, http.MethodPost, fmt.Sprintf("/accounts/root/scopes/kill%d%s", i, p.name), nil, http.StatusCreated)
		}
		repair()
		c.waitReady(leader)
		h.awaitReads(t, nodes)
	}
	h.awaitMore(t, operationsBetween)
	stop()
	h.requireLinearizable(t)
	c.requireEqualDigests(root)
}
