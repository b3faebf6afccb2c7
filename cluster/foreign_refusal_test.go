package cluster

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/join"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

// An empty node takes over the address of a member, accepts connections, and then forms another cluster.
func TestAnotherClusterRemovesNoMember(t *testing.T) {
	t.Parallel()
	k := newKeyed(t, "a", "b", "c")
	k.startAll()
	k.voters(3)
	k.stop("c")
	other := newFleet(t, "x", "y")
	other.addrs["x"], other.tweak = k.addrs["c"], k.configure
	other.start("x")
	members := []*member{k.nodes["a"], k.nodes["b"]}
	for _, m := range members {
		eventually(t, func() bool {
			_, _, err := m.core.Transport.Call(t.Context(), k.addrs["c"], core.MethodHello, nil)
			return err == nil
		}, "no connection to the empty node")
	}
	other.start("y")
	other.ready("x")

	k.net.Cut("a", "b") // members without a leader ask whether they were removed
	for _, m := range members {
		answer, err := m.join.AskJoin(k.addrs["c"], true)
		require.Error(t, err, answer.Refused)
		eventually(t, func() bool { return m.core.Leadership.Get().LeaderID == "" }, "the leader stays")
	}
	k.net.Heal("a", "b")
	k.add("a", "x")
	for _, m := range members {
		require.NoError(t, m.core.WhyFailed())
	}
}

// A peer may respond for its new cluster on a connection that it accepted without a cluster.
func TestUnconfirmedPeerStopsNoMember(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b")
	f.startAll()
	f.stop("b")
	refuse := func(context.Context, []byte) (command.Code, []byte) {
		return core.Answer(join.Answer{Refused: "removed"})
	}
	outsider(t, transport.Config{Listen: f.addrs["b"], Name: "x@1", Methods: map[byte]transport.Method{
		core.MethodJoin: {Name: "x", Forming: true, Handle: refuse},
	}}, transport.ClusterID{})
	j := f.nodes["a"].join
	_, err := j.AskJoin(f.addrs["b"], true)
	require.Error(t, err)
	require.NoError(t, j.WhyFailed())
}
