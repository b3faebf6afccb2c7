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
