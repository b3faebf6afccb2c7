package limits

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

func TestPoolsOfMemoryFitTheRoom(t *testing.T) {
	for _, c := range []struct{ limit, body, bodies int64 }{{256, 16, 32}, {384, 48, 64}, {768, 64, 96}, {2048, 64, 256}} {
		heap := heapgate.New(heapgate.Config{MemoryLimit: c.limit << 20, StoreBytes: c.limit << 18})
		g, err := NewGate(Config{Heap: heap, Body: c.body << 20, BodiesInFlight: c.bodies << 20})
		require.NoError(t, err)

		sum := g.Headers.Total + g.Arrivals.Total + g.Refused.Total + g.Decoded.Total + g.Turns.Total + g.Archives.Total + g.Compressors.Total*compressorBytes
		require.LessOrEqual(t, sum, heap.Room()/16*15, c.limit)

		largest, err := g.Arrivals.TryTake("ann", FirstBuffer)
		require.NoError(t, err)
		require.NoError(t, largest.TryGrowTo(c.body<<20+1), "the largest body fits under %d MiB", c.limit)
	}
}
