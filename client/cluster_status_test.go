package client_test

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// nodeSaying is a node that answers with a status.
func nodeSaying(t *testing.T, status string) string {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write([]byte(status)) }))
	t.Cleanup(s.Close)
	return s.URL
}

const (
	statusHealthy = `{"node_id": "n2", "leader": {"id": "n2@1"}, "writes": {"accepted": true}, "voters": {"total": 3, "reachable": 3, "writing": 3, "needed": 2, "tolerates": 1}}`
	statusRemoved = `{"node_id": "n1", "leader": null, "writes": {"accepted": false, "cause": "no_member", "reason": "n1 is not a member"}, "voters": {"total": 3, "needed": 2, "tolerates": -2}}`
	statusFull    = `{"node_id": "n3", "leader": {"id": "n2@1"}, "writes": {"accepted": false, "cause": "disk_low", "reason": "the disk of n2 is nearly full"}, "voters": {"total": 3, "reachable": 3}}`
)

// A node that was removed, or is cut off, does not speak for the cluster if another one knows better.
func TestClusterStatusOfTheNodeThatKnows(t *testing.T) {
	down := httptest.NewServer(http.NotFoundHandler())
	down.Close()
	removed, full, healthy := nodeSaying(t, statusRemoved), nodeSaying(t, statusFull), nodeSaying(t, statusHealthy)
	for name, tt := range map[string]struct {
		urls []string
		node string
	}{
		"one that accepts writes":        {[]string{removed, down.URL, healthy}, "n2"},
		"one that knows the leader":      {[]string{removed, down.URL, full}, "n3"},
		"not one that knows less":        {[]string{full, removed}, "n3"},
		"the only one that can be asked": {[]string{removed}, "n1"},
	} {
		t.Run(name, func(t *testing.T) {
			c, err := client.New(client.Config{URLs: tt.urls, Token: "t"})
			require.NoError(t, err)
			defer c.Close()
			status, err := c.ClusterStatus(t.Context())
			require.NoError(t, err)
			require.Equal(t, tt.node, status.NodeID)
		})
	}
}
