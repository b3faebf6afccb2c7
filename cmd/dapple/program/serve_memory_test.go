//go:build !windows

package program

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A size wins over the memory limit wherever it is given, even if it equals the default.
func TestGivenSizesWinOverMemoryLimit(t *testing.T) {
	cacheWith := func(flags ...string) int64 {
		var c commandLine
		args := append([]string{"serve", "--node-id", "a", "--data-dir", "d"}, flags...)
		parser, err := newParser(&c, buildOnlyNamedCommand(args))
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		c.Serve.setMemoryLimit(parsed, 512<<20)
		require.Zero(t, c.Serve.Limits.Body)
		require.Zero(t, c.Serve.Limits.BodiesInFlight)
		return c.Serve.CacheBytes
	}
	require.Zero(t, cacheWith())
	require.EqualValues(t, 256<<20, cacheWith("--cache-bytes", "256MiB"))
	require.EqualValues(t, 256<<20, cacheWith("--config", writeFile(t, "cache-bytes: 256MiB\n")))
	t.Setenv("DAPPLE_CACHE_BYTES", "256MiB")
	require.EqualValues(t, 256<<20, cacheWith())
}

func TestGivenConnectionsWinOverMemoryLimit(t *testing.T) {
	connectionsWith := func(flags ...string) int {
		var c commandLine
		args := append([]string{"serve", "--node-id", "a", "--data-dir", "d"}, flags...)
		parser, err := newParser(&c, buildOnlyNamedCommand(args))
		require.NoError(t, err)
		parsed, err := parser.Parse(args)
		require.NoError(t, err)
		c.Serve.setMemoryLimit(parsed, 256<<20)
		return c.Serve.Limits.Connections
	}
	require.Zero(t, connectionsWith())
	require.Equal(t, 4096, connectionsWith("--max-connections", "4096"))
	require.Equal(t, 4096, connectionsWith("--config", writeFile(t, "max-connections: 4096\n")))
	t.Setenv("DAPPLE_MAX_CONNECTIONS", "4096")
	require.Equal(t, 4096, connectionsWith())
}

func TestHeapFloorNeedsAmpleMemoryAndAnUntunedCollector(t *testing.T) {
	const small, ample = 2<<30 - 1, 2 << 30
	t.Setenv("GOGC", "")
	t.Setenv("GOMEMLIMIT", "")
	require.Equal(t, 56<<20, cap(heapFloor(0, ample)))
	require.Equal(t, 56<<20, cap(heapFloor(ample, ample)))
	require.Zero(t, cap(heapFloor(small, ample)))
	require.Zero(t, cap(heapFloor(0, small)))
	for name, value := range map[string]string{"GOGC": "100", "GOMEMLIMIT": "1GiB"} {
		t.Setenv(name, value)
		require.Zero(t, cap(heapFloor(0, ample)), name)
		t.Setenv(name, "")
	}
}
