package edge

import (
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestFewListsStartAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) {
			c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: emptyHeap{}})
		})
		s.reader = manyReader{s.reader}
		var started atomic.Int64
		send, end := make(chan struct{}), make(chan struct{})
		held := func(_ state.View, st *Stream) error {
			started.Add(1)
			<-send
			err := st.Line(append(st.Open(), make([]byte, streamBuffer)...))
			<-end
			return err
		}
		short := func(req *Request) { req.StreamLines(listOf(0)) }
		hold := func(req *Request) { req.StreamLines(held) }
		s.route(Get("/held", hold), Get("/held-lookup", hold).Long(), Get("/short", short), Get("/lookup", short).Long())

		var lists sync.WaitGroup
		for range 50 {
			lists.Go(func() { assert.Equal(t, 200, s.Do("GET", "/held", "", apitest.As("ann")).Code) })
		}
		synctest.Wait()
		require.EqualValues(t, 8, started.Load())
		s.Do("GET", "/lookup", "", apitest.As("ann")).Want(t, 200, "")
		for range 50 {
			s.Do("GET", "/short", "", apitest.As("bob")).Want(t, 200, "")
		}

		for range 100 {
			lists.Go(func() { s.Do("GET", "/held-lookup", "", apitest.As("eve")) })
		}
		synctest.Wait()
		require.EqualValues(t, 8+21, started.Load(), "the lookups get two thirds of the memory that is left")
		s.Do("GET", "/lookup", "", apitest.As("bob")).Want(t, 200, "")

		close(send)
		synctest.Wait()
		require.Greater(t, started.Load(), int64(100), "a list that has begun, or waits for a slot, holds little")
		s.Do("GET", "/lookup", "", apitest.As("bob")).Want(t, 200, "")
		close(end)
		lists.Wait()
		require.EqualValues(t, 150, started.Load())
	})
}

// A list of replicas reads all RSEs before its stream begins, if it names an unusual scheme.
func TestListsThatTakeTheirSlotsEarlyDoNotBlockEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newRouteServer(t, nil, func(c *Config) {
			c.Heap = heapgate.New(heapgate.Config{MemoryLimit: 256 << 20, StoreBytes: 64 << 20, Heap: emptyHeap{}})
		})
		s.reader = manyReader{s.reader}
		s.route(Get("/list", func(req *Request) {
			v, _ := req.View()
			defer v.Close()
			for range queryCheck {
				_, _, _ = v.Get(nil) // the list gets the error too
			}
			time.Sleep(time.Millisecond) // the other lists queue for their permits

			st := req.StreamQuery(TypeLines, v, nil)
			st.Finish(listOf(queryCheck)(v, st))
		}).Long())

		var lists sync.WaitGroup
		for range 60 {
			for _, account := range []string{"ann", "bob"} {
				lists.Go(func() { assert.Equal(t, 200, s.Do("GET", "/list", "", apitest.As(account)).Code) })
			}
		}
		lists.Wait()
	})
}
