package system

import (
	"context"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// BenchmarkCommandBesideAFrozenNode runs a command that reads, while the first of its three URLs is frozen.
func BenchmarkCommandBesideAFrozenNode(b *testing.B) {
	binary, err := buildBinary()
	require.NoError(b, err)
	nodes, err := testnode.NewCluster(binary, b.TempDir(), 3)
	require.NoError(b, err)
	nodes.CloseAfter(b)
	require.NoError(b, nodes.Start(b.Context()))
	home := b.TempDir()
	run := func(b *testing.B, args ...string) {
		b.Helper()
		cmd := exec.CommandContext(b.Context(), binary, args...)
		cmd.Env = environ.Dapple("DAPPLE_URL="+strings.Join(nodes.URLs(), ","), "DAPPLE_PASSWORD="+rootPassword, "HOME="+home, "XDG_CONFIG_HOME="+home)
		out, err := cmd.CombinedOutput()
		require.NoError(b, err, "%s", out)
	}
	run(b, "login", "--user", rootUser)
	require.NoError(b, nodes.Members[0].Running.Pause())
	run(b, "scope", "list") // waits for an election, if the leader is frozen
	for name, args := range map[string][]string{"saved login": {"scope", "list"}, "password": {"scope", "list", "--user", rootUser}} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				run(b, args...)
			}
		})
	}
}

func TestWritesAndFeedLeaveAFrozenNode(t *testing.T) {
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	connect := func() *api.Client {
		// With this timeout, only the detection of the frozen node ends an attempt.
		all, err := api.New(api.Config{URLs: []string{c.nodes[0].url(), c.nodes[1].url(), c.nodes[2].url()}, Token: root.token, Timeout: time.Hour})
		require.NoError(t, err)
		t.Cleanup(all.Close)
		return all
	}
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	running := connect()
	require.NoError(t, running.AddScope(ctx, "root", "before"))
	for change, err := range connect().Changes(ctx, api.ChangeQuery{}) {
		require.NoError(t, err)
		switch change.Scope {
		case "before":
			require.NoError(t, c.nodes[0].cmd.Pause())
			require.NoError(t, running.AddScope(ctx, "root", "running"))
			require.NoError(t, connect().AddScope(ctx, "root", "new"))
		case "new":
			return
		}
	}
}
