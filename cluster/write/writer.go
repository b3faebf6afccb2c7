package write

import (
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
)

// Writer proposes commands, and appends them to the log while this node is the leader. It is safe for
// concurrent use.
type Writer struct {
	*core.Core
	Queue   *Queue
	Metrics *metrics

	watch       *watch.Watcher
	clock       Clock
	clusterTime ClusterTime
	sequence    atomic.Pointer[Sequence] // numbers this node's commands and tracks the pending ones; nil until registered
	unfitLogged atomic.Int64             // Unix time of the last log message about an invalid command; allows one per second

	localGroups    chan struct{} // semaphore for the groups that this node checks, appends and applies as the leader
	directCommands atomic.Int32  // the calls of ApplyDirect that wait for their results
}

// ClusterTime is the time with which a leader dates the entries of the log. No method may block.
type ClusterTime interface {
	// EntryTime returns the time for the next entry.
	EntryTime() time.Time
	// IsKnown reports whether there is such a time. Until then, a leader appends only the cluster's internal commands.
	// Call Leadership.WakeAll when it becomes true.
	IsKnown() bool
	// MayDate returns an error while the leader cannot trust the time. The leader refuses commands with that error.
	MayDate() *command.Error
}

// New returns a Writer, which works only after Start.
func New(c *core.Core, w *watch.Watcher, clusterTime ClusterTime) *Writer {
	return &Writer{
		Core: c, watch: w, clock: Clock{now: clusterTime.EntryTime}, clusterTime: clusterTime,
		Queue: newQueue(c.Config.QueueCommands, c.Config.QueueBytes), Metrics: newMetrics(),
		localGroups: make(chan struct{}, c.Config.GroupsInFlight),
	}
}

// Start begins to send the proposed commands.
func (w *Writer) Start() {
	w.Tasks.Go(w.keepSequence)
	w.Tasks.Go(w.dispatchGroups)
}

// HasWaitingWrites reports whether a command waits at this leader: in the queue, or on its way until it is applied.
// A command that has left the queue counts even if its caller has given up.
func (w *Writer) HasWaitingWrites() bool {
	return w.Queue.Admission.Pending().Commands > 0 || len(w.localGroups) > 0 || w.directCommands.Load() > 0
}
