package node

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestPreferredLeadersAreNames(t *testing.T) {
	cfg := Config{NodeID: "n1", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0"}
	for _, name := range []string{"", "n1 n2", "n1:7080", "n1@5f"} {
		cfg.PreferredLeaders = []string{"n1", name}
		_, err := Start(t.Context(), cfg)
		require.ErrorIs(t, err, ErrSettings, name)
		require.ErrorContains(t, err, "preferred-leaders: node id")
	}
}
