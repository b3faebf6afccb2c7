package server

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// watchPause is the time between two tests of a healthy node. Each test costs one call between two nodes. A higher
// value keeps clients longer at a node that cannot catch up.
const watchPause = time.Second

// watchClient is the name under which the test takes a waiting slot. No account or network has that name.
const watchClient = "(watch)"

// watch repeats the wait of a default read until ctx ends, even if no client reads, and records the result in the node's
// KeepingUp and in the status. It leaves the mode of reads alone, so that a node logs only the refusals and fallbacks that clients get.
func (f *freshReads) watch(ctx context.Context) {
	for pause := watchPause; timing.Sleep(ctx, pause) == nil; {
		failing, wouldRefuse := false, false
		if !f.shared.Freshness().IsSingleServer() && f.shared.RequireCluster() == nil {
			waiting, cancel := context.WithTimeout(ctx, f.shared.Limits().Wait)
			mode, _ := f.tryCatchUp(waiting, watchClient)
			cancel()
			failing = mode != modeWait && ctx.Err() == nil
			wouldRefuse = failing && mode == modeBehind
		}
		f.shared.KeepingUp.SetFailing(failing)
		f.setWouldRefuse(wouldRefuse)
		if pause = watchPause; failing {
			pause = recoveryPause
		}
	}
}

func newCatchUpGauge(shared *edge.Shared) prometheus.Collector {
	return prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "dapple", Subsystem: "read", Name: "catch_up_failing",
		Help: "1 while this node cannot catch up with a leader within --index-timeout, and so ends its feeds and closes its connections; otherwise 0.",
	}, func() float64 {
		if shared.KeepingUp.Failing() {
			return 1
		}
		return 0
	})
}
