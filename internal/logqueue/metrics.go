package logqueue

import "github.com/prometheus/client_golang/prometheus"

var (
	droppedMetric = prometheus.NewDesc("dapple_log_dropped_lines_total",
		"Lines that a log has dropped because it was blocked or could not be written.", []string{"log"}, nil)
	blockedMetric = prometheus.NewDesc("dapple_log_blocked_seconds",
		"How long the current write to a log output has taken so far; 0 if there is none.", []string{"log"}, nil)
)

// Metrics is a prometheus.Collector for queues, by the name of their log.
type Metrics map[string]*Queue

// Describe implements prometheus.Collector.
func (Metrics) Describe(to chan<- *prometheus.Desc) {
	to <- droppedMetric
	to <- blockedMetric
}

// Collect implements prometheus.Collector.
func (m Metrics) Collect(to chan<- prometheus.Metric) {
	for name, q := range m {
		to <- prometheus.MustNewConstMetric(droppedMetric, prometheus.CounterValue, float64(q.Dropped()), name)
		to <- prometheus.MustNewConstMetric(blockedMetric, prometheus.GaugeValue, q.Blocked().Seconds(), name)
	}
}
