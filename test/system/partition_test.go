package system

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// refusalTime is how long a node without a majority takes at most to refuse what it cannot do.
const refusalTime = 2 * time.Second

// requireMinority requires that a node refuses soon, with a reason, what needs a majority, and
// serves the rest.
func (l *lan) requireMinority(p *process) {
	l.t.Helper()
	c := l.root.at(p)
	c.must(l.t, http.MethodGet, "/scopes/?consistency=local", nil, http.StatusOK)
	for path, body := range map[string]any{"/scopes/": nil, "/accounts/root/scopes/minority": map[string]any{}} {
		method := http.MethodGet
		if body != nil {
			method = http.MethodPost
		}
		// The first question may find out that there is no majority any more.
		require.Eventually(l.t, func() bool {
			began := time.Now()
			code, answer, err := c.do(l.t.Context(), method, path, body)
			took := time.Since(began)
			l.t.Logf("%s %s: %d after %s: %s", method, path, code, took.Round(time.Millisecond), answer)
			return err == nil && code == http.StatusServiceUnavailable && took < refusalTime
		}, patience, 10*time.Millisecond, "%s is not refused in time", path)
	}
}

// A leader that loses contact with the others in either direction loses its leadership. The others
// continue, the old leader refuses writes, and all nodes are members again once the network is
// repaired.
func TestPartitionedLeader(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 3)
	writes := startLoad(t, l.root, l.nodes)
	for _, c := range []struct {
		name string
		cut  func(leader, other *process)
	}{
		{"both directions", func(leader, other *process) {
			l.deafen(leader, other)
			l.deafen(other, leader)
		}},
		{"it hears nothing", func(leader, other *process) { l.deafen(leader, other) }},
		{"the others do not hear it", func(leader, other *process) { l.deafen(other, leader) }},
	} {
		leader := l.leader(l.root, l.nodes...)
		others := l.others(leader)
		for _, other := range others {
			c.cut(leader, other)
		}
		began := time.Now()
		l.leader(l.root, others...)
		t.Logf("%s: writes resumed after %s", c.name, writes.waitResumed(began))
		l.requireMinority(leader)
		l.heal()
		l.waitReady(l.nodes...)
		writes.waitWrites(100)
	}
	writes.stop()
	writes.verify(l.root)
	l.requireEqualDigests(l.root)
}

// term returns the present term.
func (l *lan) term(p *process) uint64 {
	l.t.Helper()
	s, err := l.root.at(p).status(l.t.Context())
	require.NoError(l.t, err)
	return s.Term
}

// A follower that loses only the leader does not force an election: the other follower still hears
// the leader.
func TestPartialPartition(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 3, "--heartbeat-timeout", "2s", "--election-timeout", "2s")
	writes := startLoad(t, l.root, l.nodes)
	leader := l.leader(l.root, l.nodes...)
	lonely := l.others(leader)[0]
	term := l.term(leader)
	l.deafen(leader, lonely)
	l.deafen(lonely, leader)
	require.Eventually(t, func() bool { return !lonely.ready() }, patience, 10*time.Millisecond, "it takes the leader for reachable")
	writes.waitWrites(500)
	require.Equal(t, term, l.term(leader), "the leader changed")
	l.heal()
	l.waitReady(l.nodes...)
	require.Equal(t, term, l.term(leader), "the leader changed")
	writes.stop()
	writes.verify(l.root)
	l.requireEqualDigests(l.root)
}

// Writes continue while the network between all nodes drops 5 % of the packets.
func TestLossyNetwork(t *testing.T) {
	t.Parallel()
	l := newLAN(t, 3, "--heartbeat-timeout", "2s", "--election-timeout", "2s")
	for _, p := range l.nodes {
		l.rule(p, "tcp dport 7080 numgen random mod 100 < 5 drop")
	}
	writes := startLoad(t, l.root, l.nodes)
	term := l.term(l.nodes[0])
	writes.waitWrites(1000)
	require.Equal(t, term, l.term(l.nodes[0]), "the leader changed")
	l.heal()
	writes.stop()
	writes.verify(l.root)
	l.requireEqualDigests(l.root)
}

// Between the nodes every byte takes 200 ms in each direction, as round half of the world.
func TestDistantNodes(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	const delay = 200 * time.Millisecond
	c := newCluster(t, 3, "--heartbeat-timeout", "3s", "--election-timeout", "3s")
	var join []string
	for _, p := range c.nodes {
		p.listen, p.cluster = p.cluster, delayedPort(t, p.cluster, delay)
		join = append(join, p.cluster)
	}
	for _, p := range c.nodes {
		p.join = join
	}
	c.start()
	l := &lan{cluster: c, root: login(t, c.nodes[0])}
	c.waitVoters(l.root, 3)
	writes := startLoad(t, l.root, c.nodes)
	term := l.term(c.nodes[0])
	writes.waitWrites(100)
	require.Equal(t, term, l.term(c.nodes[0]), "the leader changed")
	writes.stop()
	writes.verify(l.root)
	c.requireEqualDigests(l.root)
}
