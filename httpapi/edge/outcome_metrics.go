package edge

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/httpapi/traffic"
)

// latencyBounds are the upper bounds of the buckets of requests' durations, in seconds.
var latencyBounds = []float64{.001, .0025, .005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30}

// kindMetrics holds the outcomes and latencies of either reads or writes. All its series exist from the start.
type kindMetrics struct {
	outcomes [len(outcomeLabels)]atomic.Uint64
	latency  prometheus.Histogram
}

// newCollectors prepares the metrics, and returns their collectors. kind is "read" or "write".
func (k *kindMetrics) newCollectors(kind string) []prometheus.Collector {
	k.latency = prometheus.NewHistogram(prometheus.HistogramOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "ok_duration_seconds",
		Help:        "Duration of requests with the outcome ok, without waits for the client, by kind: read or write. Probes, the change feed, dumps and the routes under /cluster do not count.",
		ConstLabels: prometheus.Labels{"kind": kind},
		Buckets:     latencyBounds,
	})

	all := []prometheus.Collector{k.latency}
	for outcome, label := range outcomeLabels {
		all = append(all, prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "outcomes_total",
			Help:        "Requests other than probes, by kind (read or write) and outcome: ok, client_error, failed or client_left.",
			ConstLabels: prometheus.Labels{"kind": kind, "outcome": label},
		}, func() float64 { return float64(k.outcomes[outcome].Load()) }))
	}
	return all
}

// countOutcome counts a finished request, unless it is a probe.
func (m *Metrics) countOutcome(req *Request, elapsed time.Duration) {
	if req.IsProbe() {
		return
	}

	kind := &m.ofReads
	if req.countsAsWrite() {
		kind = &m.ofWrites
	}

	outcome := req.Outcome()
	kind.outcomes[outcome].Add(1)
	if outcome != OutcomeOK || !req.hasLatency() {
		return
	}

	if timer := traffic.TimerOf(req.Writer); timer != nil {
		elapsed = timer.Active(elapsed) // a slow client does not make the node slow
	}
	kind.latency.Observe(elapsed.Seconds())
}

// Responses returns the number of responses since the server's start, and how many of them were failures. Probes do
// not count, nor do requests whose client has left.
func (m *Metrics) Responses() (all, failed uint64) {
	for _, kind := range [...]*kindMetrics{&m.ofReads, &m.ofWrites} {
		failed += kind.outcomes[OutcomeFailed].Load()
		all += kind.outcomes[OutcomeOK].Load() + kind.outcomes[OutcomeClientError].Load()
	}
	return all + failed, failed
}
