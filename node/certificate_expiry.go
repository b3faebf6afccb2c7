package node

import (
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
)

// certificateExpiry is the metric of when the certificates that the node serves expire. Each scrape makes the node
// read their files, so that a renewed certificate counts at once.
type certificateExpiry struct {
	https, cluster *certfiles.Loader // nil if that port has no certificate
	checkHost      func() error      // fails if the cluster's certificate in use is not for this node
	log            *slog.Logger
	desc           *prometheus.Desc

	logged sync.Map // by use, the latest *certfiles.Credentials whose refusal was logged
}

func newCertificateExpiry(https, cluster *certfiles.Loader, checkHost func() error, log *slog.Logger) *certificateExpiry {
	return &certificateExpiry{
		https: https, cluster: cluster, checkHost: checkHost, log: log,
		desc: prometheus.NewDesc("dapple_certificate_expiry_timestamp_seconds",
			"Unix time when a certificate of this node or an authority in its chain expires, by use (https: for clients; cluster: between nodes). It is 0 if its files cannot be used, or peers would refuse it.",
			[]string{"use"}, nil),
	}
}

func (c *certificateExpiry) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

func (c *certificateExpiry) Collect(ch chan<- prometheus.Metric) {
	c.reload()
	for use, end := range c.ends() {
		ch <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, float64(end), use)
	}
}

// reload reads the files again. The loaders log their errors.
func (c *certificateExpiry) reload() {
	for _, loader := range [...]*certfiles.Loader{c.https, c.cluster} {
		if loader != nil {
			_ = loader.Reload()
		}
	}
}

// ends returns the metric's values by use, for the certificates in use. It reads no file.
func (c *certificateExpiry) ends() map[string]int64 {
	ends := map[string]int64{}
	if c.https != nil {
		ends["https"] = c.end("https", c.https, certfiles.Clients)
	}
	if c.cluster != nil {
		ends["cluster"] = c.end("cluster", c.cluster, certfiles.Nodes)
	}
	return ends
}

// end returns the metric's value for one use. It logs once for each certificate that peers refuse.
func (c *certificateExpiry) end(use string, loader *certfiles.Loader, by certfiles.Verifier) int64 {
	if loader.Problem() != nil {
		return 0 // the loader has logged the error
	}

	own := loader.InUse()
	end, err := loader.Verify(own, by)
	if err == nil && by == certfiles.Nodes {
		if err = c.checkHost(); err != nil {
			end = time.Time{}
		}
	}

	if err != nil {
		if previous, _ := c.logged.Swap(use, own); previous != own {
			c.log.Error("peers will refuse the certificate in use", "use", use, "error", err)
		}
	}
	return max(0, end.Unix()) // the zero time is long before 1970
}
