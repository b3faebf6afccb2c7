package system

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
)

// BenchmarkCommandBesideAFrozenNode runs a command that reads, while the first of its three URLs is frozen.
func BenchmarkCommandBesideAFrozenNode(b *testing.B) {
	binary, err := buildBinary()
	require.NoError(b, err)
	nodes, err := testnode.NewCluster(binary, b.TempDir(), 3)
	require.NoError(b, err)
	b.Cleanup(func() { nodes.Kill(); require.NoError(b, nodes.Close()) })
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
