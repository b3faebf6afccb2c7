package node

import (
	"crypto/tls"

	"github.com/prometheus/client_golang/prometheus"
)

// certificateExpiry is the metric of when the node's certificates expire. It reads the files at each scrape,
// so that a renewed certificate counts at once.
type certificateExpiry struct {
	files map[string]tlsPair // keyed by the metric's label "use": https or cluster
	desc  *prometheus.Desc
}

// tlsPair names the PEM files of a certificate and its key.
type tlsPair struct{ cert, key string }

func newCertificateExpiry(cfg Config) *certificateExpiry {
	c := &certificateExpiry{
		files: map[string]tlsPair{},
		desc: prometheus.NewDesc("dapple_certificate_expiry_timestamp_seconds",
			"Unix time when a certificate of this node expires, by use (https: for clients; cluster: between nodes); 0 if its files cannot be used.",
			[]string{"use"}, nil),
	}
	for use, pair := range map[string]tlsPair{"https": {cfg.HTTPTLSCert, cfg.HTTPTLSKey}, "cluster": {cfg.TLSCert, cfg.TLSKey}} {
		if pair.cert != "" {
			c.files[use] = pair
		}
	}
	return c
}

func (c *certificateExpiry) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

func (c *certificateExpiry) Collect(ch chan<- prometheus.Metric) {
	for use, pair := range c.files {
		var end float64
		if cert, err := tls.LoadX509KeyPair(pair.cert, pair.key); err == nil {
			end = float64(cert.Leaf.NotAfter.Unix())
		}
		ch <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, end, use)
	}
}
