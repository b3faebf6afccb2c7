package cluster

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/transport"
)

// Nodes with a join token form no cluster, and do not help another node to form one.
func TestJoinTokenFormsNoCluster(t *testing.T) {
	t.Parallel()
	k := newKeyed(t, "a", "b", "c")
	k.give("a", "one")
	k.give("c", "two")
	for _, name := range k.names {
		k.start(name)
	}
	k.waiting("a", "no address of --join has a cluster")
	k.waiting("c", "no address of --join has a cluster")
	eventually(t, func() bool { return k.nodes["b"].core.Phase() == "forming: 1 of 3 nodes are there" }, "b counts nodes with a token")

	candidate := k.outsider("x@1", transport.ClusterID{}, true)
	for name, grants := range map[string]bool{"a": false, "b": true} {
		_, body, err := candidate.Call(deadline(t), k.addrs[name], core.MethodPledge, []byte(`{"candidate": "x@1"}`))
		require.NoError(t, err)
		require.Equal(t, grants, strings.Contains(string(body), `"granted":true`), name)
	}
}

// Two clusters raise an alarm on both sides, even if only the settings of one have an address of the
// other. The alarm ends with its cause.
func TestTwoClustersRaiseAnAlarm(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	everySecurity(t, func(t *testing.T, security string) {
		m := newMoving(t, security, "old", "new")
		m.joinAt(nil)
		m.startAll()
		m.stop("new")
		m.joinAt([]string{m.addrs["old"]})
		var log testlog.Buffer
		secure := m.tweak
		m.tweak = func(c *Config) {
			secure(c)
			c.Logger = slog.New(slog.NewTextHandler(&log, nil))
		}
		m.start("new")
		alarms := func(name string) int { return m.nodes[name].core.Alarms.Count(alarm.OtherCluster) }
		eventually(t, func() bool { return alarms("old") == 1 && alarms("new") == 1 }, "no alarm")
		require.Contains(t, log.String(), m.addrs["old"]+" belongs to another cluster")
		m.add("old", "x")
		m.ready("new")
		m.add("new", "x")

		m.stop("new")
		eventually(t, func() bool { return alarms("old") == 0 }, "the alarm stays")
	})
}

// A peer without the key, or with a certificate that is not a node's, raises no alarm.
func TestStrangersRaiseNoAlarm(t *testing.T) {
	t.Parallel()
	k, c := newKeyed(t, "a"), newCertified(t, "a")
	c.issue("joe", "joe.example.org")
	other := transport.ClusterID{7}
	for f, stranger := range map[*fleet]*transport.Transport{
		k.fleet: newKeyed(t).outsider("x@1", other, true), c.fleet: c.outsider("joe", "x@1", other),
	} {
		f.startAll()
		_, _, err := stranger.Call(deadline(t), f.addrs["a"], core.MethodHello, []byte("{}"))
		require.Error(t, err)
		require.Empty(t, f.nodes["a"].core.Addresses.OtherCluster(patience))
	}
	_, _, err := k.outsider("x@1", other, true).Call(deadline(t), k.addrs["a"], core.MethodHello, []byte("{}"))
	require.Error(t, err)
	eventually(t, func() bool { return k.nodes["a"].core.Alarms.Count(alarm.OtherCluster) == 1 }, "a peer with the key raises no alarm")
}
