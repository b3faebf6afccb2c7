package shadow

import (
	"encoding/json"
	"net/http"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

var (
	requestsMetric = prometheus.NewDesc("dapple_shadow_requests_total",
		"Requests that passed to Rucio, by what became of the comparison", []string{"outcome"}, nil)
	differencesMetric = prometheus.NewDesc("dapple_shadow_differences_total",
		"Differences between the responses of Rucio and Dapple, by route and whether they are known", []string{"route", "known"}, nil)
)

// Describe implements prometheus.Collector.
func (r *Report) Describe(metrics chan<- *prometheus.Desc) {
	metrics <- requestsMetric
	metrics <- differencesMetric
}

// Collect implements prometheus.Collector.
func (r *Report) Collect(metrics chan<- prometheus.Metric) {
	summary := r.Summary()
	for _, outcome := range outcomes {
		metrics <- prometheus.MustNewConstMetric(requestsMetric, prometheus.CounterValue, float64(summary.Requests[outcome]), string(outcome))
	}
	counts := map[[2]string]int64{}
	for _, d := range summary.Differences {
		known := "no"
		if d.Known != "" {
			known = "yes"
		}
		counts[[2]string{d.Route, known}] += d.Count
	}
	for labels, count := range counts {
		metrics <- prometheus.MustNewConstMetric(differencesMetric, prometheus.CounterValue, float64(count), labels[:]...)
	}
}

// Handler serves the summary as JSON at /, and metrics for Prometheus at /metrics.
func (r *Report) Handler() http.Handler {
	registry := prometheus.NewRegistry()
	registry.MustRegister(r)
	mux := http.NewServeMux()
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		encoder.SetEscapeHTML(false)
		_ = encoder.Encode(r.Summary()) // ignore the error: the HTTP client may have disconnected
	})
	return mux
}
