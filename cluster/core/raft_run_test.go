package core

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
)

func TestIsStuckOnlyInALongApply(t *testing.T) {
	c := &Core{Store: &raftlog.Store{}}
	c.Config.ApplyLimit = time.Hour
	require.False(t, c.IsStuck(), "between batches")
	c.applying.Store(new(time.Now()))
	require.False(t, c.IsStuck())
	c.applying.Store(new(time.Now().Add(-2 * time.Hour)))
	require.True(t, c.IsStuck())
}
