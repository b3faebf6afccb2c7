package system

import (
	"flag"
	"fmt"
	"net/http"
	"testing"

	"github.com/dapple-catalogue/dapple/test/compat"
)

var historyKills = flag.Int("leader-kills", 8, "number of kills of TestHistoryAcrossLeaderKills")

// killsPerCluster bounds the length of one history, because the check's memory grows with its square.
const killsPerCluster = 10

// The history of plain clients is linearizable while one leader after the other is killed, also beside nodes of
// release 0.7.0, which hold no early election.
func TestHistoryAcrossLeaderKills(t *testing.T) {
	t.Parallel()
	kinds := []struct{ nodes, earlier int }{{3, 0}, {3, 1}, {5, 0}, {3, 0}, {5, 2}}
	each := min(killsPerCluster, (*historyKills+2)/3)
	for i := 0; i*each < *historyKills; i++ {
		kind := kinds[i%len(kinds)]
		t.Run(fmt.Sprintf("%d nodes, %d of 0.7.0", kind.nodes, kind.earlier), func(t *testing.T) {
			c := newCluster(t, kind.nodes)
			for _, p := range c.nodes[:kind.earlier] {
				p.program, p.extra = compat.ProgramOf(t, "3c958973"), []string{"--min-free-disk", "0"}
			}
			c.killLeaders(min(each, *historyKills-i*each))
		})
	}
}

func (c *cluster) killLeaders(kills int) {
	t := c.t
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, len(c.nodes))
	var nodes []*client
	for _, p := range c.nodes {
		nodes = append(nodes, root.at(p))
	}
	h, stop := startHistory(t, nodes)
	for i := range kills {
		h.awaitMore(t, operationsBetween)
		leader := c.leader(root, c.nodes...)
		leader.kill()
		for _, p := range c.others(leader) {
			root.at(p).must(t, http.MethodPost, fmt.Sprintf("/accounts/root/scopes/kill%d%s", i, p.name), nil, http.StatusCreated)
		}
		leader.start()
		c.waitReady(leader)
	}
	h.awaitMore(t, operationsBetween)
	stop()
	h.requireLinearizable(t)
	c.requireEqualDigests(root)
}
