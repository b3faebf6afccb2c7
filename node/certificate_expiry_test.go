package node

import (
	"errors"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

func loaderOf(t *testing.T, files testcert.Files) *certfiles.Loader {
	t.Helper()
	loader, err := certfiles.Open(certfiles.Files(files), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	return loader
}

func expiryOf(https, cluster *certfiles.Loader) *certificateExpiry {
	return newCertificateExpiry(https, cluster, func() error { return nil }, slog.New(slog.DiscardHandler))
}

func TestCertificateExpiryOfEachUse(t *testing.T) {
	https, cluster := testcert.Loopback(t), testcert.Loopback(t)
	c := expiryOf(loaderOf(t, https), loaderOf(t, cluster))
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
	require.Zero(t, testutil.CollectAndCount(expiryOf(nil, nil)), "of a node without certificates")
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
		require.EqualValues(t, c.cluster, testutil.ToFloat64(expiryOf(nil, loaderOf(t, f))), name)
		require.EqualValues(t, c.https, testutil.ToFloat64(expiryOf(loaderOf(t, f), nil)), name)
	}
}

func TestCertificateForAnotherHostIsLoggedOnce(t *testing.T) {
	var log strings.Builder
	wrongHost := func() error { return errors.New("another host") }
	c := newCertificateExpiry(nil, loaderOf(t, testcert.Loopback(t)), wrongHost, slog.New(slog.NewTextHandler(&log, nil)))

	for range 2 {
		require.Zero(t, testutil.ToFloat64(c))
	}
	require.Equal(t, 1, strings.Count(log.String(), "level=ERROR"))
}
