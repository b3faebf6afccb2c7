package node

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestNoClusterIsFormedWithAPasswordThatNoLoginCanSend(t *testing.T) {
	t.Parallel()
	level := uint64(1)
	_, err := genesisBuilder(Config{RootUser: "admin", RootPassword: "secret1234 ", FeatureLevel: &level, Logger: slog.Default()})([16]byte{1})
	require.ErrorContains(t, err, "ends with a space")
}
