package system

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/testcert"
)

// startWithCertificates starts three nodes with certificates of a new authority. renew replaces these in place.
func startWithCertificates(t *testing.T) (c *cluster, authority *testcert.Authority, renew func(issuer *testcert.Authority)) {
	t.Helper()
	authority = testcert.NewAuthority(t)
	authority.Lifetime = 90 * 24 * time.Hour
	c = newCluster(t, 3)
	var hosts []string
	for _, p := range c.nodes {
		host, _, _ := strings.Cut(p.cluster, ":")
		hosts = append(hosts, host)
	}
	files := authority.Issue(t, authority, hosts...)
	for _, p := range c.nodes {
		p.extra = []string{
			"--cluster-tls-cert", files.Cert, "--cluster-tls-key", files.Key, "--cluster-tls-ca", files.CA,
			"--heartbeat-timeout", "3s",
		} // a busy machine must not cause an election
	}
	c.start()
	waitWriting(t, login(t, c.nodes[0]), 3)
	return c, authority, func(issuer *testcert.Authority) { issuer.Reissue(t, files, hosts...) }
}

// After a renewal of the certificates, either the status says that no node may fail, or the leader may. The three
// clusters wait together, because two checks of the links take up to two minutes.
func TestSpareNodeAfterRenewal(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	good, authority, renew := startWithCertificates(t)
	renew(authority.Intermediate(t, time.Now().Add(time.Hour)))
	expired, authority, renew := startWithCertificates(t)
	leaders := map[string]*process{"its certificate has expired": expired.leader(login(t, expired.nodes[0]), expired.nodes...)}
	renew(authority.Intermediate(t, time.Now().Add(-time.Minute)))
	serverOnly, authority, renew := startWithCertificates(t)
	leaders["it refuses this node"] = serverOnly.leader(login(t, serverOnly.nodes[0]), serverOnly.nodes...)
	authority.ServerOnly = true
	renew(authority)

	statusAt := func(p *process) string {
		return string(dapple(t, "cluster", "status", "--url", p.url(), "--user", rootUser))
	}
	for cause, p := range leaders {
		require.Zero(t, p.metric(`dapple_certificate_expiry_timestamp_seconds{use="cluster"}`))
		require.Eventually(t, func() bool { return p.metric(`dapple_cluster_alarms{reason="link_broken"}`) > 1 }, 2*patience, 2*time.Second)
		require.Regexp(t, "(?s)no further loss is tolerated.*alarm link_broken: n. cannot open a new connection to n.*"+cause, statusAt(p))
		require.Zero(t, p.metric("dapple_cluster_spare_voters"))
	}

	root := login(t, good.nodes[1])
	good.lead(root, good.nodes[0])
	require.Eventually(t, func() bool { return strings.Contains(statusAt(good.nodes[0]), "1 more may fail") }, patience, time.Second)
	good.nodes[0].kill()
	good.waitReady(good.nodes[1:]...)
	root.prepare(t, "after", "AFTER")
}
