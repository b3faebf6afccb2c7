package program

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestAccountListNamesSuspendedAccounts(t *testing.T) {
	t.Parallel()
	do := asRoot(t)
	do(0, "account", "add", "away")
	_, said := do(0, "account", "list")
	require.NotContains(t, said, "suspended")

	do(0, "account", "suspend", "away")
	listed, said := do(0, "account", "list")
	require.NotContains(t, listed, "away")
	require.Contains(t, said, "suspended: away")
}
