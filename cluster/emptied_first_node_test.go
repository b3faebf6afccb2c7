package cluster

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestEmptiedFirstNodeFormsNoCluster(t *testing.T) {
	t.Parallel()
	for _, security := range []string{"key", "certificates"} {
		t.Run(security, func(t *testing.T) {
			t.Parallel()
			m := newMoving(t, security, "a", "b", "c")
			m.startAll()
			m.voters(3)
			secure := m.tweak
			for _, addresses := range [][]string{nil, {m.addrs["a"]}} {
				m.stop("a")
				m.wipe("a")
				m.tweak = func(c *Config) {
					secure(c)
					c.Join, c.PollInterval = addresses, 0
				}
				m.start("a")
				m.waiting("a", "restart with the other members in --join")
				require.Empty(t, m.nodes["a"].core.Identity().Cluster)
				m.add("b", "x")
			}
		})
	}
}

func TestSingleServerWithoutAKeyDoesNotListenFirst(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	f.tweak = func(c *Config) { c.PollInterval = time.Hour }
	n := f.start("a")
	eventually(t, func() bool { return n.core.Identity().Cluster != "" }, "it forms no cluster")
}
