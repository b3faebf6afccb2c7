package edge

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestFewReadsWaitForASlot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) {
			c.Limits.LongReads = 2
			c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: emptyHeap{}})
		})
		s.reader = manyReader{s.reader}
		end := make(chan struct{})
		s.route(Get("/list", func(req *Request) {
			req.StreamLines(func(_ state.View, st *Stream) error {
				if err := st.Line(append(st.Open(), make([]byte, streamBuffer)...)); err != nil {
					return err
				}
				<-end
				return nil
			})
		}).Long())

		var lists sync.WaitGroup
		var refused atomic.Int64
		refusedAtOnce := func(account string, count int) int64 {
			before := refused.Load()
			for range count {
				lists.Go(func() {
					if s.Do("GET", "/list", "", apitest.As(account)).Code == http.StatusServiceUnavailable {
						refused.Add(1)
					}
				})
			}
			synctest.Wait()
			return refused.Load() - before
		}
		defer lists.Wait()
		defer close(end)

		require.Zero(t, refusedAtOnce("ann", 1))
		require.EqualValues(t, 300-256, refusedAtOnce("ann", 300))
		require.Zero(t, refusedAtOnce("bob", 1))
		require.Zero(t, refusedAtOnce("bob", 250))
		require.EqualValues(t, 4, refusedAtOnce("eve", 10))
	})
}
