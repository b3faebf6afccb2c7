package node

import (
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/security/certfiles"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcert"
)

func loaderOf(t *testing.T, files testcert.Files) *certfiles.Loader {
	t.Helper()
	loader, err := certfiles.Open(certfiles.Files(files), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	return loader
}

func TestCertificateExpiryOfEachUse(t *testing.T) {
	https, cluster := testcert.Loopback(t), testcert.Loopback(t)
	c := newCertificateExpiry(loaderOf(t, https), loaderOf(t, cluster))
	registry := prometheus.NewPedanticRegistry()
	registry.MustRegister(c)
	require.Equal(t, 2, testutil.CollectAndCount(c))
	problems, err := testutil.GatherAndLint(registry)
	require.NoError(t, err)
	require.Empty(t, problems)

	byUse := func() map[string]float64 {
		families, err := registry.Gather()
		require.NoError(t, err)
		values := map[string]float64{}
		for _, m := range families[0].GetMetric() {
			values[m.GetLabel()[0].GetValue()] = m.GetGauge().GetValue()
		}
		return values
	}
	require.InDelta(t, float64(time.Now().Add(time.Hour).Unix()), byUse()["https"], 600, "of a certificate that ends in an hour")

	require.NoError(t, os.WriteFile(https.Cert, []byte("no certificate"), 0o600))
	require.Zero(t, byUse()["https"], "of a file that cannot be used")
	require.NotZero(t, byUse()["cluster"])
	require.Zero(t, testutil.CollectAndCount(newCertificateExpiry(nil, nil)), "of a node without certificates")
}

func TestCertificateExpiryCoversChainAndUsages(t *testing.T) {
	root, soon := testcert.NewAuthority(t), time.Now().Add(30*time.Minute)
	serverOnly := root.Intermediate(t, soon)
	serverOnly.ServerOnly = true
	past := time.Now().Add(-time.Minute)
	for name, c := range map[string]struct {
		issuer         *testcert.Authority
		cluster, https int64
	}{
		"the authority ends first":  {root.Intermediate(t, soon), soon.Unix(), soon.Unix()},
		"the authority has expired": {root.Intermediate(t, past), 0, past.Unix()},
		"no clientAuth":             {serverOnly, 0, soon.Unix()},
		"an unknown authority":      {testcert.NewAuthority(t).Intermediate(t, soon), 0, soon.Unix()},
	} {
		f := c.issuer.Issue(t, root, "localhost")
		require.EqualValues(t, c.cluster, testutil.ToFloat64(newCertificateExpiry(nil, loaderOf(t, f))), name)
		require.EqualValues(t, c.https, testutil.ToFloat64(newCertificateExpiry(loaderOf(t, f), nil)), name)
	}
}
