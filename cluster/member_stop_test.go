package cluster

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// Raft drops the entries in its queue when it stops. synctest fails the test if a goroutine still waits for one.
func TestStopWithQueuedEntriesLeavesNoGoroutine(t *testing.T) {
	withStalling(t, stallingOptions{tweak: func(c *Config) { c.StallLimit = time.Hour }}, func(t *testing.T, s *stalling) {
		leader := s.leader()
		n := s.nodes[leader]
		var running sync.WaitGroup
		running.Go(func() { s.stall(leader, 10*time.Second) })
		time.Sleep(time.Millisecond)
		failures := make([]*command.Error, 2) // Raft writes the first entry, and the second waits in its queue
		for i := range failures {
			running.Go(func() { _, _, _, failures[i] = n.core.Raft().Outcome(n.core.Raft().ApplyEntry(nil), 0) })
			time.Sleep(time.Millisecond)
		}
		n.core.End() // so that it hands over to nobody
		s.close(n)
		running.Wait()
		require.ErrorContains(t, failures[1], "raft is already shutdown")
	})
}
