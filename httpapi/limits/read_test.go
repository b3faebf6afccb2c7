package limits

import (
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

type request struct {
	*testing.T
	account string
}

func (r request) Issuer() string      { return r.account }
func (request) BodyClients() []string { return nil }

func newSmallGate(t *testing.T) *Gate {
	heap := heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20})
	g, err := NewGate(Config{Heap: heap, Body: 16 << 20, BodiesInFlight: 32 << 20})
	require.NoError(t, err)
	return g
}

// beginReads starts reads that keep their turns, and returns how many have one.
func beginReads(t *testing.T, g *Gate, account string, count int, r Read) int {
	admitted := make(chan struct{}, count)
	for range count {
		go func() {
			if (&Ticket{Gate: g, Request: request{t, account}}).AdmitRead(r) == nil {
				admitted <- struct{}{}
			}
		}()
		synctest.Wait()
	}
	return len(admitted)
}

func TestSmallLookupsPassLargeOnesThatWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, large := newSmallGate(t), Read{Turn: LongTurn, Decoded: 6 << 20}
		require.Equal(t, 2, beginReads(t, g, "ann", 5, large))
		require.Equal(t, 1, beginReads(t, g, "bob", 1, large))
		require.Zero(t, beginReads(t, g, "cyd", 1, large))

		require.Equal(t, 3, beginReads(t, g, "ann", 3, Read{Turn: LongTurn}))
	})
}

func TestLargestLookupsAreDecodedOneByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, largest := newSmallGate(t), Read{Turn: LongTurn, Decoded: 30 << 20}
		require.Equal(t, 1, beginReads(t, g, "ann", 1, largest))
		require.Zero(t, beginReads(t, g, "bob", 1, largest))
	})
}
