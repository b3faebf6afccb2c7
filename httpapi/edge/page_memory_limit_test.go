package edge

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// pageServer has the budget of a node with 256 MiB, and a list of 100 lines. The parameter width sets their length.
// The parameter scan delays the query, and send the end of the request, as a slow client does.
type pageServer struct{ *routeServer }

func withPageServer(t *testing.T, test func(*testing.T, pageServer)) {
	synctest.Test(t, func(t *testing.T) {
		s := pageServer{newRouteServer(t, nil, func(c *Config) { c.Limits.BodiesInFlight = 32 << 20 })}
		s.reader = manyReader{s.reader}
		s.route(Get("/list", func(req *Request) {
			require.NoError(t, req.ReadPage())
			width, _ := strconv.Atoi(req.Query("width"))
			scan, _ := time.ParseDuration(req.Query("scan"))
			send, _ := time.ParseDuration(req.Query("send"))
			req.StreamLines(func(_ state.View, st *Stream) error {
				time.Sleep(scan)
				for range 100 {
					if err := st.Line(append(st.Open(), make([]byte, width)...)); err != nil {
						return err
					}
					if st.PageIsDue() {
						return st.EndPage()
					}
				}
				return nil
			})
			time.Sleep(send)
		}))
		test(t, s)
		time.Sleep(time.Hour)
		for _, class := range s.Gate.Pages {
			require.Zero(t, class.Used(), "all memory is free again")
		}
	})
}

func (s pageServer) begin(clients int, account, query string) {
	for range clients {
		go s.Do("GET", "/list?"+query, "", apitest.As(account))
		synctest.Wait()
	}
}

// wantPage requires the complete list after the given wait.
func (s pageServer) wantPage(t *testing.T, account, query string, wait time.Duration) {
	t.Helper()
	began := time.Now()
	got := s.Do("GET", "/list?"+query, "", apitest.As(account)).Want(t, 200, "")
	require.Equal(t, 100, strings.Count(got.Body.String(), "\n"))
	require.Equal(t, wait, time.Since(began))
}

func (s pageServer) wantRefusal(t *testing.T, account, query string, wait time.Duration) {
	t.Helper()
	began := time.Now()
	got := s.Do("GET", "/list?"+query, "", apitest.As(account)).Want(t, 503, "ResourceTemporaryUnavailable")
	require.NotEmpty(t, got.Header().Get("Retry-After"))
	require.Equal(t, wait, time.Since(began))
}

func TestPagesShareABudget(t *testing.T) {
	withPageServer(t, func(t *testing.T, s pageServer) {
		s.begin(10, "alice", "page_size=10000&scan=30s")
		s.wantPage(t, "bob", "page_size=10000", 0)
		s.begin(2, "bob", "page_size=10000&scan=30s")
		for _, smaller := range []string{"page_size=100", "page_size=100&width=10000", "page_size=1000", ""} {
			s.wantPage(t, "alice", smaller, 0)
		}
		s.wantRefusal(t, "carol", "page_size=10000", 20*time.Second)
		s.wantPage(t, "carol", "page_size=10000&page_time=1s", 10*time.Second)
	})
}

func TestSlowClientHoldsOnlyTheMemoryOfItsPage(t *testing.T) {
	withPageServer(t, func(t *testing.T, s pageServer) {
		s.begin(20, "alice", "page_size=10000&width=100&send=10s")
		s.wantPage(t, "alice", "page_size=10000", 0)
		s.begin(2, "bob", "page_size=10000&width=60000&send=10s")
		s.wantPage(t, "bob", "page_size=10000", 10*time.Second)
	})
}

func TestPageOfLongLinesGrowsWithoutWaiting(t *testing.T) {
	withPageServer(t, func(t *testing.T, s pageServer) {
		const long = "page_size=100&width=80000"
		s.wantPage(t, "alice", long, 0)
		for _, size := range []int{1000, 10_000} {
			s.begin(2, "alice", fmt.Sprintf("page_size=%d&scan=10s", size))
		}
		s.wantRefusal(t, "alice", long, 0)
		s.wantPage(t, "bob", long, 0)
	})
}
