package program

import (
	"errors"
	"fmt"
	"testing"

	"github.com/alecthomas/kong"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/transport"
)

// Each cause has an exit code of its own, and advice that names the folder.
func TestExitCodes(t *testing.T) {
	seen := map[int]bool{}
	for _, row := range exitRows {
		require.False(t, seen[row.code], "code %d has two causes", row.code)
		seen[row.code] = true
		err := withExitCode(fmt.Errorf("node n1: %w: more", row.cause), "/srv/d")
		var exit kong.ExitCoder
		require.ErrorAs(t, err, &exit)
		require.Equal(t, row.code, exit.ExitCode())
		require.ErrorIs(t, err, row.cause)
		require.Contains(t, err.Error(), "/srv/d")
		require.NotContains(t, err.Error(), "DATA_DIR")
	}
	plain := errors.New("plain")
	require.Equal(t, plain, withExitCode(plain, "/srv/d"))
	require.NoError(t, withExitCode(nil, "/srv/d"))
}

// A node that would let every host in does not start until its settings change.
func TestOpenPortIsAWrongSetting(t *testing.T) {
	var exit kong.ExitCoder
	require.ErrorAs(t, withExitCode(fmt.Errorf("node n1: %w", transport.ErrOpen), "/srv/d"), &exit)
	require.Equal(t, exitUsage, exit.ExitCode())
}
