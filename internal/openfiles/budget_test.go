package openfiles

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestForNode(t *testing.T) {
	for limit, want := range map[int]Budget{
		256:   {Connections: 32, StoreFiles: 74, Reserve: 788, Short: true},
		1024:  {Connections: 128, StoreFiles: 128, Reserve: 896},
		4096:  {Connections: 2432, StoreFiles: 512, Reserve: 1664},
		8192:  {Connections: 4096, StoreFiles: 1000, Reserve: 2640},
		65536: {Connections: 4096, StoreFiles: 1000, Reserve: 2640},
	} {
		require.Equal(t, want, ForNode(limit, 4096), limit)
	}
	require.Equal(t, 10, ForNode(1024, 10).Connections, "a lower setting stays")
}

func TestTasks(t *testing.T) {
	require.Equal(t, 104, Tasks(1024, 8))
	require.Equal(t, 8, Tasks(256, 8))
	require.Equal(t, 1, Tasks(16, 8))
}
