package edge

import (
	"runtime"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

const (
	namespace = "dapple"
	subsystem = "http"
)

// Metrics holds the Prometheus metrics of HTTP requests. Labels have few values: the label route is the
// path template, never the actual path.
type Metrics struct {
	// InFlight is the number of requests that are being handled.
	InFlight prometheus.Gauge
	// Connections is the number of open connections of clients.
	Connections prometheus.Gauge
	// Reads counts read requests by their consistency level, and by whether they were served or refused.
	Reads *prometheus.CounterVec

	requests      *prometheus.CounterVec
	errors        *prometheus.CounterVec
	latency       *prometheus.HistogramVec
	brokenStreams *prometheus.CounterVec
	errorClasses  *prometheus.CounterVec
	repeated      prometheus.Counter
	refusals      *prometheus.CounterVec

	ofReads, ofWrites kindMetrics
	// brokenByClient and brokenByServer are the two series of brokenStreams.
	brokenByClient, brokenByServer prometheus.Counter

	mu sync.RWMutex
	// known caches the metrics of each combination of label values, so that a request need not look them up in
	// Prometheus's metric vectors.
	known map[servedSeries]servedMetrics
}

// servedSeries holds the label values of one series of request metrics.
type servedSeries struct {
	method, route string
	status        int
}

type servedMetrics struct {
	requests prometheus.Counter
	latency  prometheus.Observer
}

func newMetrics(registry *prometheus.Registry, version string, gate *limits.Gate) (*Metrics, error) {
	m := &Metrics{
		known: map[servedSeries]servedMetrics{},
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "requests_total",
			Help: "Requests answered, by method, route template and status. 499 replaces a 5xx that a client has caused by leaving.",
		}, []string{"method", "route", "code"}),
		errors: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "errors_total",
			Help: "Requests answered with an error, by method, route template and exception class.",
		}, []string{"method", "route", "class"}),
		errorClasses: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "error_classes_total",
			Help: "Requests other than probes that were answered with an error, by exception class. All classes start at 0.",
		}, []string{"class"}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "request_duration_seconds",
			Help:    "Time from a request's header to the end of its response, by method, route template and status class.",
			Buckets: latencyBounds,
		}, []string{"method", "route", "status"}),
		InFlight: prometheus.NewGauge(prometheus.GaugeOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "requests_in_flight",
			Help: "Requests being handled.",
		}),
		Connections: prometheus.NewGauge(prometheus.GaugeOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "connections",
			Help: "Open connections of clients, idle or busy. --max-connections limits their number, except for those to --admin-addr.",
		}),
		brokenStreams: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: subsystem, Name: "broken_streams_total",
			Help: "Streamed responses that ended early, by the side that caused it: client or server.",
		}, []string{"cause"}),
	}
	m.repeated = prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "repeated_writes_total",
		Help: "Writes that repeated an Idempotency-Key, and got the first response without being applied again.",
	})
	m.Reads = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "reads_total",
		Help: "Reads by consistency level (local, session, bounded, linearizable) and outcome: served, or refused if the node did not catch up in time.",
	}, []string{"level", "outcome"})
	m.refusals = prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "limit_refusals_total",
		Help: "Requests and connections refused by a limit that protects other clients, by limit.",
	}, []string{"limit"})
	build := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: namespace, Name: "build_info",
		Help:        "Always 1; the labels give the version of the program.",
		ConstLabels: prometheus.Labels{"version": version, "go_version": runtime.Version()},
	}, func() float64 { return 1 })
	held := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "body_bytes_in_flight",
		Help: "Memory held by request bodies.",
	}, func() float64 { return float64(gate.Bodies.Used()) })
	long := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: namespace, Subsystem: subsystem, Name: "long_reads",
		Help: "Lists and searches in progress that scan or return many records. --max-long-reads limits their number.",
	}, func() float64 { return float64(gate.Slots.Used()) })
	m.startAtZero()

	for _, c := range slices.Concat(m.ofReads.newCollectors("read"), m.ofWrites.newCollectors("write"), []prometheus.Collector{
		m.requests, m.errors, m.errorClasses, m.latency, m.InFlight, m.Connections, m.brokenStreams, m.repeated, m.Reads, m.refusals, build, held, long,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	}) {
		if err := registry.Register(c); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// startAtZero creates the series of errors and refusals before their first event. Prometheus's rate and increase
// cannot see the events with which a series appears.
func (m *Metrics) startAtZero() {
	m.brokenByClient = m.brokenStreams.WithLabelValues("client")
	m.brokenByServer = m.brokenStreams.WithLabelValues("server")

	for _, row := range errorRows {
		m.errorClasses.WithLabelValues(row.class)
	}
	for _, exception := range errorExceptions {
		if exception.class != "" {
			m.errorClasses.WithLabelValues(exception.class)
		}
	}

	m.AddLimits(limits.All[:]...)
}

// AddLimits starts the series of refusals by these limits at 0. A package calls it for the limits that it defines.
func (m *Metrics) AddLimits(names ...limits.Limit) {
	for _, limit := range names {
		m.refusals.WithLabelValues(string(limit))
	}
}

// countRefusal counts a request or a connection that a limit has refused.
func (m *Metrics) countRefusal(by limits.Limit) { m.refusals.WithLabelValues(string(by)).Inc() }

// Served counts a request at its end.
func (m *Metrics) Served(req *Request, elapsed time.Duration) {
	as := m.seriesFor(servedSeries{MethodLabel(req.Request.Method), req.RoutePath(), req.RecordedStatus()})
	as.requests.Inc()
	as.latency.Observe(elapsed.Seconds())
	m.countOutcome(req, elapsed)
}

func (m *Metrics) seriesFor(s servedSeries) servedMetrics {
	m.mu.RLock()
	as, known := m.known[s]
	m.mu.RUnlock()
	if known {
		return as
	}
	as = servedMetrics{
		m.requests.WithLabelValues(s.method, s.route, strconv.Itoa(s.status)),
		m.latency.WithLabelValues(s.method, s.route, strconv.Itoa(s.status/100)+"xx"),
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.known[s] = as
	return as
}

// countError counts an error response, unless the client has caused it by leaving.
func (m *Metrics) countError(req *Request, row errorRow) {
	if req.ending.failedByLeaving {
		return
	}

	m.errors.WithLabelValues(MethodLabel(req.Request.Method), req.RoutePath(), row.class).Inc()
	if !req.IsProbe() {
		m.errorClasses.WithLabelValues(row.class).Inc()
	}
}

// MethodLabel returns the label of an HTTP method in metrics and spans. Unknown methods are "other".
func MethodLabel(method string) string {
	switch method {
	case "GET", "HEAD", "POST", "PUT", "DELETE", "PATCH", "OPTIONS":
		return method
	default:
		return "other"
	}
}
