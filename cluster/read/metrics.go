package read

import "github.com/prometheus/client_golang/prometheus"

// metrics count the requests for a read index, each of which serves a group of concurrent reads.
type metrics struct {
	rounds       *prometheus.CounterVec
	roundCallers *prometheus.HistogramVec
}

func newMetrics() *metrics {
	return &metrics{
		rounds: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "cluster", Name: "read_rounds_total",
			Help: "Raft read-index checks, which keep reads up to date, by kind (confirm: leader asks voters; ask: follower asks leader) and outcome: ok or failed.",
		}, []string{"kind", "outcome"}),
		roundCallers: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Namespace: "dapple", Subsystem: "cluster", Name: "read_round_requests",
			Help: "Requests that shared one Raft read-index check, by kind. Each poll of the members by the leader counts too.", Buckets: prometheus.ExponentialBuckets(1, 2, 10),
		}, []string{"kind"}),
	}
}

// Collectors returns the metrics of reads.
func (r *Reader) Collectors() []prometheus.Collector {
	return []prometheus.Collector{r.metrics.rounds, r.metrics.roundCallers}
}

// roundObserver returns a function that records a finished round in the metrics, under the label kind. A round is
// one request for a read index, which several concurrent reads share.
func (m *metrics) roundObserver(kind string) func(*round) {
	ok, failed := m.rounds.WithLabelValues(kind, "ok"), m.rounds.WithLabelValues(kind, "failed")
	callers := m.roundCallers.WithLabelValues(kind)
	return func(r *round) {
		callers.Observe(float64(r.callers))
		if r.err != nil {
			failed.Inc()
			return
		}
		ok.Inc()
	}
}
