package traces

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"
)

// The kinds of dropped trace data, as metric labels.
const (
	// dropTraces labels the clients' reports of file accesses (Rucio traces) that were dropped because they
	// exceeded the limit of the node or of one client address.
	dropTraces   = "traces"
	dropLines    = "lines"    // lines that were not written to the trace file
	dropAccesses = "accesses" // last-access times that were not stored in the catalogue
)

type metrics struct {
	received prometheus.Counter
	dropped  *prometheus.CounterVec
}

func newMetrics() metrics {
	m := metrics{
		received: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "dapple_traces_received_total", Help: "Traces that clients have sent.",
		}),
		dropped: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "dapple_traces_dropped_total",
			Help: "Trace data dropped under overload: traces (entire traces), lines (of the trace file), or accesses (updates of last-access times).",
		}, []string{"what"}),
	}
	for _, what := range [...]string{dropTraces, dropLines, dropAccesses} {
		// Create each series at 0 now, so that Prometheus's rate() also sees its first increase.
		m.dropped.WithLabelValues(what)
	}
	return m
}

func (m metrics) register(registry prometheus.Registerer) error {
	return errors.Join(registry.Register(m.received), registry.Register(m.dropped))
}

func (m metrics) countDropped(what string, n int) { m.dropped.WithLabelValues(what).Add(float64(n)) }
