package program

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/internal/settings"
)

// All settings that nodes compare are flags with defaults, so a node with defaults sends none, and
// a new node understands all that it receives.
func TestSharedSettingsAreFlags(t *testing.T) {
	required := []string{"--node-id", "n", "--data-dir", "d"}
	c, err := parseServe(t, required...)
	require.NoError(t, err)
	flags := flagsOf(t, "serve")
	for name, value := range settings.Shared(c.Config) {
		require.Contains(t, flags, name)
		require.Empty(t, value, "the default of --%s", name)
	}
	given := []string{
		"--backup-to=s3://b/p", "--archive", "--token-lifetime=2h", "--signing-key-age=0", "--oidc-issuer=https://a=x;https://b=y",
		"--trusted-proxy=10.0.0.1,10.0.0.2", "--changes-max-bytes=1000", "--heartbeat-timeout=1s",
	}
	first, err := parseServe(t, append(required, given...)...)
	require.NoError(t, err)
	shared := settings.Shared(first.Config)
	second, err := parseServe(t, append(required, admission.Flags(shared, nil, nil, false)...)...)
	require.NoError(t, err)
	require.Equal(t, shared, settings.Shared(second.Config))
	require.Len(t, admission.Flags(shared, nil, nil, false), len(given))
}
