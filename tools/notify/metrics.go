package notify

import (
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

func describeMetric(name, help string) *prometheus.Desc {
	return prometheus.NewDesc("dapple_notify_"+name, help, []string{"target"}, nil)
}

var (
	sentMetric    = describeMetric("sent_total", "Messages that a target has accepted.")
	refusedMetric = describeMetric("refused_total", "Messages that a target has refused for good. The log has them.")
	failedMetric  = describeMetric("failures_total", "Attempts to deliver that have failed. They are repeated.")
	waitingMetric = describeMetric("waiting_seconds", "Age of the oldest message that is not delivered, 0 if there is none.")
	heardMetric   = describeMetric("heard_timestamp_seconds", "When the change feed has last sent an event or a heartbeat.")
	stoppedMetric = describeMetric("stopped", "1 if a target gets no more messages. The log has the reason.")
)

// Describe implements prometheus.Collector.
func (n *Notifier) Describe(metrics chan<- *prometheus.Desc) {
	prometheus.DescribeByCollect(n, metrics)
}

// Collect implements prometheus.Collector.
func (n *Notifier) Collect(metrics chan<- prometheus.Metric) {
	for _, p := range n.Progress() {
		put := func(desc *prometheus.Desc, kind prometheus.ValueType, value float64) {
			metrics <- prometheus.MustNewConstMetric(desc, kind, value, p.Target)
		}
		put(sentMetric, prometheus.CounterValue, float64(p.Sent))
		put(refusedMetric, prometheus.CounterValue, float64(p.Refused))
		put(failedMetric, prometheus.CounterValue, float64(p.Failures))
		put(waitingMetric, prometheus.GaugeValue, p.Waiting.Seconds())
		stopped := 0.0
		if p.Stopped {
			stopped = 1
		}
		put(stoppedMetric, prometheus.GaugeValue, stopped)
		if !p.Heard.IsZero() {
			put(heardMetric, prometheus.GaugeValue, float64(p.Heard.UnixMicro())/1e6)
		}
	}
}

// Handler serves the metrics for Prometheus.
func (n *Notifier) Handler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(n)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
