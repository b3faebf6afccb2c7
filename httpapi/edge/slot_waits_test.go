package edge

import (
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newListServer returns a small node. Its list of over 64 KiB calls send, which stands for the time that the client takes.
func newListServer(t *testing.T, send func()) *routeServer {
	s := newPermitServer(t)
	list := func(_ state.View, st *Stream) error {
		err := st.Line(append(st.Open(), make([]byte, streamBuffer)...))
		if err == nil {
			send()
		}
		return err
	}
	s.route(
		Get("/list", func(req *Request) { req.StreamLines(list) }).Long(),
		Get("/lookup", func(req *Request) { req.StreamLines(listOf(1)) }).Long(),
	)
	return s
}

func TestCrowdOfListsIsServedWithinTheBudget(t *testing.T) {
	for _, accounts := range [][]string{{"ann"}, {"ann", "bob"}, {"ann", "bob", "cyd", "dan", "eve"}} {
		synctest.Test(t, func(t *testing.T) {
			s := newListServer(t, func() { time.Sleep(300 * time.Millisecond) })
			var lists sync.WaitGroup
			for i := range 1900 {
				lists.Go(func() { assert.Equal(t, 200, s.Do("GET", "/list", "", apitest.As(accounts[i%len(accounts)])).Code) })
			}
			synctest.Wait()

			began := time.Now()
			s.Do("GET", "/lookup", "", apitest.As("fay")).Want(t, 200, "")
			require.Zero(t, time.Since(began), "another account does not wait")

			lists.Wait()
			require.Zero(t, s.Gate.Turns.Used())
		})
	}
}

func TestListsBehindStalledClientsAreRefusedAfterASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := make(chan struct{})
		s := newListServer(t, func() { <-end })

		var lists sync.WaitGroup
		var refused atomic.Int64
		for range 1000 {
			lists.Go(func() {
				if s.Do("GET", "/list", "", apitest.As("ann")).Code == http.StatusServiceUnavailable {
					refused.Add(1)
				}
			})
		}
		defer lists.Wait()
		defer close(end)
		synctest.Wait()
		require.Zero(t, refused.Load())

		began := time.Now()
		s.Do("GET", "/lookup", "", apitest.As("ann")).Want(t, 200, "")
		require.Equal(t, time.Second, time.Since(began))
		synctest.Wait()
		require.EqualValues(t, 1000-64, refused.Load())
	})
}
