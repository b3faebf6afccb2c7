package node

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/internal/security/certfiles"
)

// certificateExpiry is the metric of when the certificates that the node serves expire. Each scrape makes the node
// read their files, so that a renewed certificate counts at once.
type certificateExpiry struct {
	https, cluster *certfiles.Loader // nil if that port has no certificate
	desc           *prometheus.Desc
}

func newCertificateExpiry(https, cluster *certfiles.Loader) *certificateExpiry {
	return &certificateExpiry{
		https: https, cluster: cluster,
		desc: prometheus.NewDesc("dapple_certificate_expiry_timestamp_seconds",
			"Unix time when a certificate of this node or an authority in its chain expires, by use (https: for clients; cluster: between nodes). It is 0 if its files cannot be used, or peers would refuse it.",
			[]string{"use"}, nil),
	}
}

func (c *certificateExpiry) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

func (c *certificateExpiry) Collect(ch chan<- prometheus.Metric) {
	for use, end := range c.ends() {
		ch <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, float64(end), use)
	}
}

// ends reads the files, and returns the metric's values by use.
func (c *certificateExpiry) ends() map[string]int64 {
	ends := map[string]int64{}
	add := func(use string, loader *certfiles.Loader, by certfiles.Verifier) {
		if loader != nil {
			end, _ := loader.UsableUntil(by) // the zero time, long before 1970, stands for the error
			ends[use] = max(0, end.Unix())
		}
	}

	add("https", c.https, certfiles.Clients)
	add("cluster", c.cluster, certfiles.Nodes)
	return ends
}
