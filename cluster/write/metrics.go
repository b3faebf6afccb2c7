package write

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
)

// metrics count the commands that are proposed at this node, and the entries that it appends as the leader.
type metrics struct {
	entryBytes   prometheus.Histogram
	entryGroup   prometheus.Histogram
	proposals    *prometheus.CounterVec
	forwardedOut prometheus.Counter
	forwardedIn  prometheus.Counter
	checkedOut   prometheus.Counter
	NoSpace      prometheus.Counter
}

func newMetrics() *metrics {
	histogram := func(name, help string, start, factor float64, count int) prometheus.Histogram {
		return prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: "dapple", Subsystem: "raft", Name: name, Help: help, Buckets: prometheus.ExponentialBuckets(start, factor, count),
		})
	}
	counter := func(name, help string) prometheus.Counter {
		return prometheus.NewCounter(prometheus.CounterOpts{Namespace: "dapple", Subsystem: "cluster", Name: name, Help: help})
	}
	m := &metrics{
		entryBytes: histogram("entry_bytes", "Stored size of the log entries that this node appended as leader.", 128, 4, 8),
		entryGroup: histogram("entry_commands", "Commands in one log entry that this node appended as leader.", 1, 2, 10),
		proposals: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "cluster", Name: "proposals_total",
			Help: "Commands proposed at this node, by outcome: ok, refused, queue_full, no_leader, too_large, unknown, deadline, failed, not_ready, other.",
		}, []string{"outcome"}),
		forwardedOut: counter("forwarded_commands_total", "Commands forwarded to the leader, including retries."),
		forwardedIn:  counter("received_commands_total", "Commands that other nodes forwarded to this leader, including retries."),
		checkedOut:   counter("unfit_commands_total", "Commands that this node refused as leader because members would be unable to apply them."),
		NoSpace:      counter("disk_refused_commands_total", "Commands that this node refused as leader because disks were nearly full."),
	}

	// Prometheus cannot see the events with which a series appears.
	for _, outcome := range []string{"ok", "refused", "queue_full", "no_leader", "too_large", "unknown", "deadline", "failed", "not_ready", "other"} {
		m.proposals.WithLabelValues(outcome)
	}
	return m
}

// Collectors returns the Prometheus metrics about the commands that this node proposes, forwards and appends to the
// Raft log.
func (w *Writer) Collectors() []prometheus.Collector {
	m := w.Metrics
	return []prometheus.Collector{m.entryBytes, m.entryGroup, m.proposals, m.forwardedOut, m.forwardedIn, m.checkedOut, m.NoSpace}
}

func (m *metrics) observeEntry(e Entry) {
	m.entryBytes.Observe(float64(len(e.data)))
	m.entryGroup.Observe(float64(e.count))
}

func (m *metrics) countProposal(r command.Result, err *command.Error) {
	m.proposals.WithLabelValues(outcomeLabel(r, err)).Inc()
}

func outcomeLabel(r command.Result, err *command.Error) string {
	switch {
	case err == nil && r.Code == command.CodeOK:
		return "ok"
	case err == nil:
		return "refused"
	}
	switch err.Code {
	case command.CodeQueueFull:
		return "queue_full"
	case command.CodeNoLeader:
		return "no_leader"
	case command.CodeTooLarge:
		return "too_large"
	case command.CodeUnknownOutcome:
		return "unknown"
	case command.CodeDeadline:
		return "deadline"
	case command.CodeFailed:
		return "failed"
	case command.CodeNotReady:
		return "not_ready"
	}
	return "other"
}
