package replication

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// notifier wakes the leader's idle replication pipelines (streams of AppendEntries requests to a peer) when there
// may be something to send.
type notifier struct {
	mu       sync.Mutex
	notified uint64
	failures map[raft.ServerID]uint64 // how often each peer did not respond
	last     uint64                   // index of the last entry in the log
	wake     chan struct{}            // closed by the next notification; nil if no pipeline waits
	// rush counts the callers, such as a leadership transfer, that currently need idle replication pipelines to
	// sleep only briefly between requests.
	rush int
}

// hurryPause is the time that an idle replication stream to a follower sleeps between requests during a leadership
// transfer. Raft keeps asking whether the next leader has all entries; without the pause, that loop uses a whole
// processor until the next leader has caught up.
const hurryPause = time.Millisecond

// notify wakes all idle replication pipelines, so that they check for something to send to their peers.
func (n *notifier) notify() { n.changeAndWake(func() {}) }

// recordStored records the index of the last entry stored in the Raft log, and wakes idle replication streams.
func (n *notifier) recordStored(last uint64) { n.changeAndWake(func() { n.last = last }) }

// recordFailure records that a peer did not respond. The replication pipeline to that peer then sends its next
// request at once, to check the connection.
func (n *notifier) recordFailure(id raft.ServerID) {
	n.changeAndWake(func() {
		if n.failures == nil {
			n.failures = map[raft.ServerID]uint64{}
		}
		n.failures[id]++
	})
}

// shortenPauses makes idle replication pipelines sleep for at most hurryPause between requests, until the caller
// calls the returned function.
func (n *notifier) shortenPauses() (slow func()) {
	n.changeAndWake(func() { n.rush++ })
	return sync.OnceFunc(func() { n.changeAndWake(func() { n.rush-- }) })
}

func (n *notifier) changeAndWake(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.notified++
	if n.wake != nil {
		close(n.wake)
		n.wake = nil
	}
}

// readCounts returns how often the replication pipelines have been notified so far, and how often the given peer
// did not respond.
func (n *notifier) readCounts(id raft.ServerID) (told, failures uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.notified, n.failures[id]
}

// awaitNotification blocks an idle replication stream until there may be something to send: until the count of
// notifications differs from seen, or the timeout most passes. sent is the last log index sent to the peer. If the
// log has later entries, it returns at once, because Raft stores entries before it advances its last index, and may
// still have to send them.
func (n *notifier) awaitNotification(seen, sent uint64, most time.Duration) {
	n.mu.Lock()
	if n.notified != seen || n.last > sent {
		n.mu.Unlock()
		return
	}
	if n.rush > 0 {
		most = min(most, hurryPause)
	}
	if n.wake == nil {
		n.wake = make(chan struct{})
	}
	wake := n.wake
	n.mu.Unlock()
	timer := time.NewTimer(most)
	defer timer.Stop()
	select {
	case <-wake:
	case <-timer.C:
	}
}
