package httpapi

import (
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/operate"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestNewRefuses(t *testing.T) {
	_, err := New(Config{Config: edge.Config{Node: "n1"}})
	require.Error(t, err)
	registry := prometheus.NewRegistry()
	newTestServer(t, func(c *Config) { c.Registry = registry })
	store := &apitest.Store{Tx: txtest.New()}
	other := &fakeCluster{}
	_, err = New(Config{Operate: operate.Config{Cluster: other, StateDigest: other.digest, Backups: &fakeBackups{}}, Config: edge.Config{
		Node: "n2", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: store, Reader: store, Freshness: &apitest.Freshness{}, Registry: registry,
	}})
	require.ErrorContains(t, err, "duplicate", "two servers cannot share a registry")
}

func TestBeforeTheClusterIsFormed(t *testing.T) {
	ts := newTestServer(t, func(c *Config) { c.ClusterID = func() ([16]byte, bool) { return [16]byte{}, false } })
	ts.Do("GET", "/auth/validate", "").Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/auth/userpass", "", apitest.Header("X-Rucio-Username", "u"), apitest.Header("X-Rucio-Password", "p")).
		Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/ping", "").Want(t, 200, "")
}
