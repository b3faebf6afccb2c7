package replication

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRaftVersion(t *testing.T) {
	const module = "github.com/hashicorp/raft"
	out, err := exec.CommandContext(t.Context(), "go", "list", "-m", module).Output()
	require.NoError(t, err)
	require.Equal(t, module+" v1.7.3", strings.TrimSpace(string(out)),
		"Dapple relies on private behaviour of this version, also for safety. "+
			"Check each row of the table of workarounds in cluster/replication/DESIGN.md against the new source, then change this test.")
}
