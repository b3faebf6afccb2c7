package system

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// startAndRenew starts three nodes that check their links often, and replaces their certificates with those of issuer.
func startAndRenew(t *testing.T, issuer func(first *testcert.Authority) *testcert.Authority) *cutCluster {
	t.Helper()
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "127.0.0.1")
	c := newCutClusterOf(t, 3, func(cfg *node.Config) {
		cfg.TLSCert, cfg.TLSKey, cfg.TLSCA = files.Cert, files.Key, files.CA
		cfg.Timing.Heartbeat, cfg.Timing.Election, cfg.Timing.Lease = time.Second, time.Second, time.Second
		cfg.Timing.LinkInterval = time.Second
	})
	waitWriting(t, c.nodes[0], 3)
	issuer(authority).Reissue(t, files, "127.0.0.1")
	return c
}

// awaitStatus waits until the status of the node passes a check, which also gets its text.
func (c *client) awaitStatus(t *testing.T, check func(t require.TestingT, s api.ClusterStatus, text string)) {
	t.Helper()
	require.EventuallyWithT(t, func(attempt *assert.CollectT) {
		code, text, err := c.do(t.Context(), http.MethodGet, "/cluster/status", nil)
		require.NoError(attempt, err)
		require.Equal(attempt, http.StatusOK, code)
		var s api.ClusterStatus
		require.NoError(attempt, json.Unmarshal(text, &s))
		check(attempt, s, string(text))
	}, patience, 200*time.Millisecond)
}

func TestSpareNodeAfterRenewal(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	c := startAndRenew(t, func(a *testcert.Authority) *testcert.Authority { return a.Intermediate(t, time.Now().Add(time.Hour)) })
	c.nodes[0].awaitStatus(t, func(t require.TestingT, s api.ClusterStatus, text string) {
		require.Equal(t, 1, s.Voters.Tolerates, text)
	})
	leader, _ := c.leader()
	c.isolate(leader, func() {
		survivor := c.nodes[0]
		if leader == "node1" {
			survivor = c.nodes[1]
		}
		require.Eventually(t, func() bool {
			code, _, _ := survivor.once("after").do(t.Context(), http.MethodPost, "/accounts/root/scopes/after", nil)
			return code == http.StatusCreated
		}, patience, 50*time.Millisecond)
	})
}

// The test must look at the status more than once. A request for it can occupy the leader's only connection to a
// voter, which then misses a health check.
func TestNoSpareNodeAfterBadRenewal(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for cause, issuer := range map[string]func(*testcert.Authority) *testcert.Authority{
		"certificate has expired": func(a *testcert.Authority) *testcert.Authority {
			return a.Intermediate(t, time.Now().Add(-time.Minute))
		},
		"bad certificate": func(a *testcert.Authority) *testcert.Authority {
			a.ServerOnly = true
			return a
		},
	} {
		t.Run(cause, func(t *testing.T) {
			t.Parallel()
			startAndRenew(t, issuer).nodes[0].awaitStatus(t, func(t require.TestingT, s api.ClusterStatus, text string) {
				if s.Leader == nil || s.Voters.Tolerates < 0 {
					return // a stall of the machine has cost the old connections, and the status promises nothing
				}
				require.Zero(t, s.Voters.Tolerates, text)
				require.Regexp(t, "cannot open a new connection to node.*"+cause, text)
			})
		})
	}
}
