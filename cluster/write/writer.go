package write

import (
	"context"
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
	// MayDate, if set before Start, returns an error while the leader cannot trust its clock to timestamp log
	// entries. The leader then refuses commands with that error.
	MayDate func() *command.Error

	watch       *watch.Watcher
	clock       Clock
	timeKnown   func() bool
	session     atomic.Pointer[Session] // numbers this node's commands and tracks the pending ones; nil until registered
	unfitLogged atomic.Int64            // Unix time of the last log message about an invalid command; allows one per second
	// oldLeader is the core.View.Epoch in which the leader did not know core.MethodWithLogins. It saves each
	// later group in that epoch a round trip.
	oldLeader atomic.Pointer[context.Context]

	localGroups    chan struct{} // semaphore for the groups that this node checks, appends and applies as the leader
	directCommands atomic.Int32  // the calls of ApplyDirect that wait for their results
}

// New returns a Writer, which works only after Start. Log entries get their timestamps from the clock in c's
// configuration.
func New(c *core.Core, w *watch.Watcher) *Writer {
	return NewWithClock(c, w, c.Config.Now, func() bool { return true })
}

// NewWithClock returns a Writer as New does, but takes the timestamps of entries from now. While known returns
// false, a leader appends only the cluster's internal commands. Call Leadership.WakeAll when known becomes true.
// Neither function may block.
func NewWithClock(c *core.Core, w *watch.Watcher, now func() time.Time, known func() bool) *Writer {
	return &Writer{
		Core: c, watch: w, clock: Clock{now: now}, timeKnown: known,
		Queue: newQueue(c.Config.QueueCommands, c.Config.QueueBytes), Metrics: newMetrics(),
		localGroups: make(chan struct{}, c.Config.GroupsInFlight),
	}
}

// Start begins to send the proposed commands.
func (w *Writer) Start() {
	w.Tasks.Go(w.keepSession)
	w.Tasks.Go(w.dispatchGroups)
}

// HasWaitingWrites reports whether a command waits at this leader: in the queue, or on its way until it is applied.
// A command that has left the queue counts even if its caller has given up.
func (w *Writer) HasWaitingWrites() bool {
	return w.Queue.Admission.Pending().Commands > 0 || len(w.localGroups) > 0 || w.directCommands.Load() > 0
}
