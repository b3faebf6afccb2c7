package attention

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/apicheck"
)

// If only some members of an old cluster are upgraded, the old ones still accept writes.
func TestOldLevelNeedsAttention(t *testing.T) {
	status := client.ClusterStatus{Writes: client.Writes{Accepted: true}, FeatureLevel: apicheck.MinLevel}
	require.Empty(t, List(status))

	status.FeatureLevel = 12
	problems := List(status)
	require.Len(t, problems, 1)
	require.Contains(t, problems[0].String(), "feature level 12")
}
