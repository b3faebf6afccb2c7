package replication

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// notifier tells idle pipelines that there may be something to send to peers.
type notifier struct {
	mu       sync.Mutex
	told     uint64
	failures map[raft.ServerID]uint64 // how often each peer did not answer
	last     uint64                   // index of the last entry in the log
	wake     chan struct{}            // closed by the next news; nil if no pipeline waits
	rush     int                      // while it is above 0, pipelines wait for hurryPause at most
}

// hurryPause is the time that a pipeline sleeps during a leadership transfer. Raft keeps asking whether the next
// leader has all entries; without the pause, that loop uses a whole processor until the next leader has caught up.
const hurryPause = time.Millisecond

// notify wakes everybody.
func (n *notifier) notify() { n.change(func() {}) }

// stored records the last entry of the log.
func (n *notifier) stored(last uint64) { n.change(func() { n.last = last }) }

// failed says that a peer did not answer. Its pipeline then sends the next request, to find out whether it is
// still there.
func (n *notifier) failed(id raft.ServerID) {
	n.change(func() {
		if n.failures == nil {
			n.failures = map[raft.ServerID]uint64{}
		}
		n.failures[id]++
	})
}

// hurry shortens every rest until slow is called.
func (n *notifier) hurry() (slow func()) {
	n.change(func() { n.rush++ })
	return sync.OnceFunc(func() { n.change(func() { n.rush-- }) })
}

func (n *notifier) change(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
	n.told++
	if n.wake != nil {
		close(n.wake)
		n.wake = nil
	}
}

// count returns how often there was news, and how often a peer did not answer, which is news too.
func (n *notifier) count(id raft.ServerID) (told, failures uint64) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.told, n.failures[id]
}

// await returns once there is more than was seen, or after a time limit. It returns at once if the
// log has entries after sent: Raft stores entries before it counts them, and may still have to send
// them.
func (n *notifier) await(seen, sent uint64, most time.Duration) {
	n.mu.Lock()
	if n.told != seen || n.last > sent {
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
