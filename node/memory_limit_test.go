package node

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSizesFitTheMemoryLimit(t *testing.T) {
	var log bytes.Buffer
	sized := func(limit int64, given Tuning) Config {
		log.Reset()
		c, err := Config{
			NodeID: "n", DataDir: "d", HTTPAddr: "127.0.0.1:1", ClusterAddr: "127.0.0.1:2",
			MemoryLimit: limit, Tuning: given, Logger: slog.New(slog.NewTextHandler(&log, nil)),
		}.withDefaults()
		require.NoError(t, err)
		c.logMemory()
		return c
	}
	usual := sized(0, Tuning{})
	require.Zero(t, usual.HeapLimit())
	require.Equal(t, usual.Tuning, sized(2<<30, Tuning{}).Tuning)
	require.Empty(t, log.String())

	for limit := int64(64 << 20); limit < 2<<30; limit += 64 << 20 {
		c := sized(limit, Tuning{})
		require.Equal(t, limit < 256<<20, strings.Contains(log.String(), "WARN"), log.String())
		require.Less(t, c.CacheBytes+2*c.memTableBytes()+c.HeapLimit(), limit)
		require.Equal(t, limit >= 448<<20, c.Limits.Body == usual.Limits.Body)
		require.Equal(t, limit <= 256<<20, c.Limits.Body == 16<<20)
		require.Greater(t, c.Limits.BodiesInFlight, c.Limits.Body)
		require.Less(t, c.Limits.BodiesInFlight, usual.Limits.BodiesInFlight)
		require.Positive(t, c.Logins.Hashes)
	}

	given := Tuning{CacheBytes: 200 << 20}
	given.Limits.Body = 100 << 20
	c := sized(256<<20, given)
	require.Equal(t, given.CacheBytes, c.CacheBytes)
	require.Equal(t, given.Limits.Body, c.Limits.Body)
	require.Greater(t, c.Limits.BodiesInFlight, given.Limits.Body)
	require.Contains(t, log.String(), "--cache-bytes takes over half")
}

func TestCacheGrowsWithTheMachine(t *testing.T) {
	const mib, gib = 1 << 20, 1 << 30
	for _, c := range []struct{ machine, limit, given, want int64 }{
		{want: 256 * mib},
		{machine: 1 * gib, want: 256 * mib},
		{machine: 4 * gib, want: 256 * mib},
		{machine: 64 * gib, want: 4 * gib},
		{machine: 64 * gib, limit: 256 * mib, want: 32 * mib},
		{machine: 64 * gib, limit: 2 * gib, want: 256 * mib},
		{machine: 64 * gib, limit: 4 * gib, want: 512 * mib},
		{machine: 64 * gib, limit: 1024 * gib, want: 4 * gib},
		{machine: 64 * gib, given: 8 * mib, want: 8 * mib},
	} {
		config := Config{NodeID: "n", DataDir: "d", HTTPAddr: "127.0.0.1:1", ClusterAddr: "127.0.0.1:2"}
		config.MachineMemory, config.MemoryLimit, config.CacheBytes = c.machine, c.limit, c.given
		config, err := config.withDefaults()
		require.NoError(t, err)

		require.Equal(t, c.want, config.CacheBytes, "%+v", c)
		if c.limit > 0 {
			require.LessOrEqual(t, config.storeBytes(), c.limit/4, "the heap keeps half of the limit: %+v", c)
		}
	}
}

func TestConnectionsFitTheMemoryLimit(t *testing.T) {
	for _, c := range []struct {
		mib int64
		// Both have the total, and the connections per source.
		given, want [2]int
	}{
		{mib: 128, want: [2]int{2048, 1024}},
		{mib: 256, want: [2]int{2048, 1024}},
		{mib: 384, want: [2]int{3072, 1024}},
		{mib: 768, want: [2]int{4096, 1024}},
		{mib: 0, want: [2]int{4096, 1024}},
		{mib: 256, given: [2]int{8000, 0}, want: [2]int{8000, 2000}},
		{mib: 256, given: [2]int{400, 0}, want: [2]int{400, 100}},
		{mib: 256, given: [2]int{0, 50}, want: [2]int{2048, 50}},
	} {
		config := Config{NodeID: "n", DataDir: "d", HTTPAddr: "127.0.0.1:1", ClusterAddr: "127.0.0.1:2", MemoryLimit: c.mib << 20}
		config.Limits.Connections, config.Limits.ConnectionsPerSource = c.given[0], c.given[1]
		config, err := config.withDefaults()
		require.NoError(t, err)

		config.limitConnections(65536)
		require.Equal(t, c.want, [2]int{config.Limits.Connections, config.Limits.ConnectionsPerSource}, "%+v", c)
	}
}
