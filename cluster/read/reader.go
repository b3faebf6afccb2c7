package read

import (
	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/watch"
)

// Reader finds the Raft log index that this node must have applied before it serves a consistent read. It is safe
// for concurrent use.
type Reader struct {
	*core.Core
	watch    *watch.Watcher
	confirms *rounds // rounds in which this node, as leader, asks the voters to confirm it
	asks     *rounds // rounds in which this node, as follower, asks the leader for a read index
	metrics  *metrics
}

// New returns a Reader, which works only after Start.
func New(c *core.Core, w *watch.Watcher) *Reader {
	return &Reader{Core: c, watch: w, confirms: newRounds(), asks: newRounds(), metrics: newMetrics()}
}

// Start starts the goroutines that obtain read indexes: from the voters while this node leads, and otherwise
// from the leader.
func (r *Reader) Start() {
	r.Tasks.Go(func() {
		f := &confirmer{r: r, slots: map[raft.ServerID]chan struct{}{}}
		r.confirms.run(r.Ctx, f.confirmLeadership, r.metrics.roundObserver("confirm"))
	})
	r.Tasks.Go(func() { r.asks.run(r.Ctx, r.askLeader, r.metrics.roundObserver("ask")) })
}
