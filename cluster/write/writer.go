package write

import (
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/watch"
)

// Writer is safe for concurrent use.
type Writer struct {
	*core.Core
	Queue   *Queue
	Metrics *metrics

	watch       *watch.Watcher
	clock       Clock
	session     atomic.Pointer[Session] // nil until one is registered
	unfitLogged atomic.Int64            // second in which a refusal of the gate was last logged
}

// New returns a Writer that Start starts.
func New(c *core.Core, w *watch.Watcher) *Writer {
	return &Writer{
		Core: c, watch: w, clock: Clock{now: c.Config.Now},
		Queue: newQueue(c.Config.QueueCommands, c.Config.QueueBytes), Metrics: newMetrics(),
	}
}

// Start begins to send what is proposed.
func (w *Writer) Start() {
	w.Tasks.Go(w.keepSession)
	w.Tasks.Go(w.dispatch)
}
