package operate

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func (o *Operator) showMetrics(req *edge.Request) {
	req.ExtendWrite()
	o.metrics.ServeHTTP(req.Writer, req.Request)
}

// newMetricsPage returns the handler of /metrics. A collector that fails does not hide the others.
func newMetricsPage(metrics prometheus.Gatherer) http.Handler {
	return promhttp.HandlerFor(metrics, promhttp.HandlerOpts{
		ErrorHandling: promhttp.ContinueOnError, MaxRequestsInFlight: 4, Timeout: 10 * time.Second,
	})
}
