package diagnosis

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

type reply struct {
	status int
	body   string
}

// sendAtOnce sends so many requests of root to the first node.
func (s *site) sendAtOnce(count int, line string) []reply {
	replies := make([]reply, count)
	var sending sync.WaitGroup
	for i := range replies {
		sending.Go(func() { replies[i].status, replies[i].body = s.send(0, s.root, line, "") })
	}
	sending.Wait()
	return replies
}

func (s *site) awaitArrivals(route string, count int) {
	s.t.Helper()
	require.Eventually(s.t, func() bool {
		seen := named(s.top(0).Routes, route)
		return seen.Requests+seen.Running >= count
	}, patience, poll)
}

// A process has one profiler, so most archives would lack the CPU profile if each request collected its own.
func TestCrowdGetsCompleteArchives(t *testing.T) {
	const route, crowd = "GET /cluster/debug", 20
	s := newSite(t, 2)
	s.start()
	s.awaitVoters()

	first, leave := context.WithCancel(t.Context())
	defer leave()
	var clients sync.WaitGroup
	clients.Go(func() {
		if response, err := s.open(first, 0, s.root, route, nil); err == nil {
			_ = response.Body.Close()
		}
	})
	s.awaitArrivals(route, 1)

	var replies []reply
	clients.Go(func() { replies = s.sendAtOnce(crowd, route) })
	s.awaitArrivals(route, 1+crowd)
	leave()
	clients.Wait()

	for i, got := range replies {
		require.Equal(t, http.StatusOK, got.status, got.body)
		name := fmt.Sprint(i, ".tar.gz")
		s.write(name, got.body)
		requireMembers(t, s.unpack(name), "n1", "n2")
	}
}
