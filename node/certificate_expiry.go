package node

import (
	"crypto/tls"
	"crypto/x509"
	"os"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// certificateExpiry is the metric of when the node's certificates expire. It reads the files at each scrape,
// so that a renewed certificate counts at once.
type certificateExpiry struct {
	files map[string]tlsPair // keyed by the metric's label "use": https or cluster
	desc  *prometheus.Desc
}

// tlsPair names the PEM files of a certificate and its key. ca is the file of the authorities against which peers
// verify the certificate, or "" if the node does not know them.
type tlsPair struct{ cert, key, ca string }

func newCertificateExpiry(cfg Config) *certificateExpiry {
	c := &certificateExpiry{
		files: map[string]tlsPair{},
		desc: prometheus.NewDesc("dapple_certificate_expiry_timestamp_seconds",
			"Unix time when a certificate of this node or an authority in its chain expires, by use (https: for clients; cluster: between nodes). It is 0 if its files cannot be used, or peers would refuse it.",
			[]string{"use"}, nil),
	}
	for use, pair := range map[string]tlsPair{"https": {cfg.HTTPTLSCert, cfg.HTTPTLSKey, ""}, "cluster": {cfg.TLSCert, cfg.TLSKey, cfg.TLSCA}} {
		if pair.cert != "" {
			c.files[use] = pair
		}
	}
	return c
}

func (c *certificateExpiry) Describe(ch chan<- *prometheus.Desc) { ch <- c.desc }

func (c *certificateExpiry) Collect(ch chan<- prometheus.Metric) {
	for use, end := range c.ends() {
		ch <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, float64(end), use)
	}
}

// ends reads the files, and returns the metric's values by use.
func (c *certificateExpiry) ends() map[string]int64 {
	ends := make(map[string]int64, len(c.files))
	for use, pair := range c.files {
		ends[use] = pair.usableUntil()
	}
	return ends
}

// usableUntil returns the Unix time from which peers refuse the certificate, or 0 if they refuse it for another
// reason than its own expiry.
func (p tlsPair) usableUntil() int64 {
	pair, err := tls.LoadX509KeyPair(p.cert, p.key)
	if err != nil {
		return 0
	}
	if pair.Leaf.NotAfter.Before(time.Now()) {
		return pair.Leaf.NotAfter.Unix()
	}
	shown := make([]*x509.Certificate, len(pair.Certificate))
	options := x509.VerifyOptions{Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
	for i, der := range pair.Certificate {
		if shown[i], err = x509.ParseCertificate(der); err != nil {
			return 0
		}
		options.Intermediates.AddCert(shown[i])
	}
	if p.ca == "" {
		options.Roots.AddCert(pair.Leaf)
		return min(verifiedUntil(pair.Leaf, options, x509.ExtKeyUsageServerAuth), earliestExpiry(shown))
	}
	authorities, err := os.ReadFile(p.ca)
	if err != nil || !options.Roots.AppendCertsFromPEM(authorities) {
		return 0
	}
	return min(verifiedUntil(pair.Leaf, options, x509.ExtKeyUsageServerAuth), verifiedUntil(pair.Leaf, options, x509.ExtKeyUsageClientAuth))
}

// verifiedUntil returns the Unix time at which the last chain expires that allows a usage, or 0 if there is none.
func verifiedUntil(leaf *x509.Certificate, options x509.VerifyOptions, usage x509.ExtKeyUsage) (end int64) {
	options.KeyUsages = []x509.ExtKeyUsage{usage}
	chains, _ := leaf.Verify(options) // an error comes with no chains
	for _, chain := range chains {
		end = max(end, earliestExpiry(chain))
	}
	return end
}

func earliestExpiry(chain []*x509.Certificate) int64 {
	first := slices.MinFunc(chain, func(a, b *x509.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	return first.NotAfter.Unix()
}
