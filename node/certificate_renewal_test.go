package node_test

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
)

// The status and the metric follow a renewal without a new connection, and show no end for a certificate that does not work.
func TestStatusAndMetricFollowTheClusterCertificate(t *testing.T) {
	t.Parallel()
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "127.0.0.1")
	var log testlog.Buffer
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.TLSCert, cfg.TLSKey, cfg.TLSCA = files.Cert, files.Key, files.CA
		cfg.Logger = slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))
	})
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()

	for _, renewal := range []struct {
		issuer   *testcert.Authority
		host     string
		lifetime time.Duration
		fault    string
	}{
		{authority, "127.0.0.1", 30 * time.Minute, ""},
		{authority, "other.test", time.Hour, "is not valid for the host"},
		{testcert.NewAuthority(t), "127.0.0.1", time.Hour, "unknown authority"},
		{authority, "127.0.0.1", -time.Minute, "has expired"},
		{authority, "127.0.0.1", 20 * time.Minute, ""},
	} {
		renewal.issuer.Lifetime = renewal.lifetime
		renewal.issuer.Reissue(t, files, renewal.host)
		var want int64
		if renewal.fault == "" {
			want = time.Now().Add(renewal.lifetime).Unix()
		}

		// The status reads no file, so it waits for the node's next reading.
		require.EventuallyWithT(t, func(collect *assert.CollectT) {
			assert.InDelta(collect, want, certificateEndInStatus(t, c), 120, renewal)
		}, time.Minute, 50*time.Millisecond)
		require.InDelta(t, want, certificateEndInMetric(t, c), 120, renewal)
		if renewal.fault != "" {
			require.Eventually(t, func() bool { return strings.Contains(log.String(), renewal.fault) }, time.Minute, 10*time.Millisecond)
		}
	}
}

func certificateEndInStatus(t *testing.T, c *client) int64 {
	t.Helper()
	var status struct {
		Members []struct {
			End string `json:"cluster_certificate_expires"`
		} `json:"members"`
	}
	require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/status", nil)), &status))
	end, err := time.Parse(time.RFC1123, status.Members[0].End)
	require.NoError(t, err)
	return end.Unix()
}

func certificateEndInMetric(t *testing.T, c *client) float64 {
	t.Helper()
	line := regexp.MustCompile(`dapple_certificate_expiry_timestamp_seconds\{use="cluster"\} (\S+)`)
	found := line.FindStringSubmatch(c.must(http.MethodGet, "/metrics", nil))
	require.NotNil(t, found)
	end, err := strconv.ParseFloat(found[1], 64)
	require.NoError(t, err)
	return end
}
