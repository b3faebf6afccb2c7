package edge

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/internal/testkit/apitest"
)

// withWalks serves a list whose query holds the MiB of the parameter hold, step by step, at a node with 256 MiB. It
// then keeps them for the time of the parameter keep.
func withWalks(t *testing.T, test func(*testing.T, pageServer)) {
	synctest.Test(t, func(t *testing.T) {
		s := pageServer{newRouteServer(t, nil, func(c *Config) { c.Limits.BodiesInFlight, c.MemoryLimit = 32<<20, 256<<20 })}
		s.reader = manyReader{s.reader}
		s.route(Get("/list", func(req *Request) {
			require.NoError(t, req.ReadPage())
			hold, _ := strconv.Atoi(req.Query("hold"))
			keep, _ := time.ParseDuration(req.Query("keep"))
			req.StreamLines(func(v state.View, st *Stream) error {
				for range hold << 10 {
					kv.Hold(v, 1<<10)
					if _, _, err := v.Get(nil); err != nil {
						return err
					}
				}
				st.query.endTurn()
				time.Sleep(keep)
				for range 100 {
					if err := st.Line(st.Open()); err != nil {
						return err
					}
				}
				return nil
			})
		}).Long())
		test(t, s)
		time.Sleep(time.Hour)
		require.True(t, s.working.large.TryAcquire(1))
		for _, class := range append(s.pages, s.working.shared) {
			require.True(t, class.all.TryAcquire(2*class.accountBytes), "all memory is free again")
		}
	})
}

func TestLargeReadsRunOneByOne(t *testing.T) {
	withWalks(t, func(t *testing.T, s pageServer) {
		s.begin(5, "ann", "page_size=100&hold=90&keep=1s")
		s.wantPage(t, "bob", "page_size=100&hold=90", 5*time.Second)
	})
}

func TestSmallReadsDoNotWaitBehindLargeOnes(t *testing.T) {
	withWalks(t, func(t *testing.T, s pageServer) {
		s.begin(100, "ann", "page_size=100&hold=30&keep=1m")
		s.wantPage(t, "ann", "page_size=100", 0)
		s.wantPage(t, "bob", "page_size=100&hold=4", 0)
		began := time.Now()
		require.Equal(t, 503, s.Do("GET", "/list?hold=30", "", apitest.As("ann")).Code, "ann's queue is full")
		require.Equal(t, 503, s.Do("GET", "/list?hold=30", "", apitest.As("bob")).Code)
		require.Equal(t, pageWait, time.Since(began))
	})
}

func TestReadThatWouldKillTheNodeIsRefused(t *testing.T) {
	withWalks(t, func(t *testing.T, s pageServer) {
		got := s.Do("GET", "/list?hold=200", "", apitest.As("ann"))
		require.Equal(t, 413, got.Code)
		require.Contains(t, got.Body.String(), "memory limit")
	})
}
