package httpapi

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestHeadersForBrowsers(t *testing.T) {
	ts := newTestServer(t)
	for _, path := range []string{"/", "/ping", "/docs", "/metrics", "/readyz", "/none", "/rules/x", "/accounts/whoami"} {
		got := ts.Do("GET", path, "", apitest.Header("Accept", "text/html, */*"), apitest.Header(rucio.HeaderToken, ""))
		require.Equal(t, "nosniff", got.Header().Get("X-Content-Type-Options"), path)
		require.Empty(t, got.Header().Get("Strict-Transport-Security"), "%s over plain HTTP", path)
	}
	for _, path := range []string{"/", "/docs"} {
		got := ts.Do("GET", path, "", apitest.Header("Accept", "text/html"))
		require.Contains(t, got.Header().Get("Content-Security-Policy"), "frame-ancestors 'none'", path)
		require.Equal(t, "DENY", got.Header().Get("X-Frame-Options"), path)
		require.Equal(t, "no-referrer", got.Header().Get("Referrer-Policy"), path)
	}
}

// Error messages do not reveal the addresses at which nodes talk to each other, only the nodes'
// names.
func TestFailuresNameNoAddresses(t *testing.T) {
	ts := newTestServer(t)
	said := "the leader node2 cannot be reached: call to 10.0.0.2:7080: dial tcp [fd00::7]:7080: lookup node2.example.org:7080 on 10.0.0.53: refused after 12s"
	ts.Store.Fault = &command.Error{Code: command.CodeNoLeader, Message: said}
	ts.cluster.notReady = errors.New(said)
	for _, request := range [][2]string{{"GET", "/readyz"}, {"GET", "/scopes"}, {"POST", "/accounts/joe/scopes/s"}} {
		got := ts.Do(request[0], request[1], "").Want(t, 503, "ResourceTemporaryUnavailable")
		for _, text := range []string{got.Body.String(), got.Raw("ExceptionMessage")} {
			require.Contains(t, text, "the leader node2 cannot be reached", request)
			require.NotRegexp(t, `10\.0|fd00|7080|example`, text, request)
		}
	}
	require.Equal(t, "no leader: 1 of 3 voters reachable (node2, node3 unreachable for 12s); retry", edge.WithoutAddresses("no leader: 1 of 3 voters reachable (node2, node3 unreachable for 12s); retry"))
}
