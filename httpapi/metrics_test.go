package httpapi

import (
	"crypto/sha256"
	"errors"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func newRSE(name string) *command.AddRSE {
	id := sha256.Sum256([]byte(name))
	return &command.AddRSE{Name: name, Uuid: id[:16], Settings: &command.RSESettings{}}
}

func TestMetrics(t *testing.T) {
	ts := newTestServer(t)
	ts.Do("GET", "/rses/%2e%2e/attr/", "")
	ts.Do("GET", "/nowhere/secret-path", "").Want(t, 404, "NotFound")
	ts.Do("BREW", "/ping", "").Want(t, 405, "UnsupportedOperation")
	ts.Command(command.TypeAddRSE, newRSE("DISK_1"))
	ts.Command(command.TypeAddRSE, newRSE("DISK_2"))
	ts.Command(command.TypeDeleteRSE, &command.DeleteRSE{Name: "DISK_2"})
	page := ts.Do("GET", "/metrics", "").Want(t, 200, "").Body.String()
	for _, want := range []string{
		`dapple_build_info{go_version="go1`,
		`version="0.0.0-test"} 1`,
		`dapple_http_requests_total{code="404",method="GET",route="unmatched"} 1`,
		`dapple_http_requests_total{code="405",method="other",route="unmatched"} 1`,
		`dapple_http_errors_total{class="RSENotFound",method="GET",route="/rses/:rse/attr"} 1`,
		`dapple_http_request_duration_seconds_count{method="GET",route="unmatched",status="4xx"} 1`,
		`dapple_http_requests_in_flight 1`,
		`dapple_http_body_bytes_in_flight 0`,
		`go_goroutines `,
		`process_open_fds `,
	} {
		require.Contains(t, page, want)
	}
	require.NotContains(t, page, "secret-path", "no path may become a label")
	require.NotContains(t, page, "BREW")
	require.Zero(t, ts.Store.Open.Load())

	problems, err := promlint.New(strings.NewReader(page)).Lint()
	require.NoError(t, err)
	require.Empty(t, problems)
}

func TestCatalogueSizes(t *testing.T) {
	ts := newTestServer(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema:    kv.SchemaVersion,
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: apitest.HashOfSecret(), KeyId: "k1", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeAddRSE, newRSE("DISK_1"))
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "DISK_1", Files: []*command.NewFile{
		{Scope: "s", Name: "a", Bytes: 10}, {Scope: "s", Name: "b", Bytes: 5},
	}})
	page := ts.Do("GET", "/metrics", "").Want(t, 200, "").Body.String()
	require.Contains(t, page, `dapple_catalogue_replicas{rse="DISK_1",state="AVAILABLE"} 2`)
	require.Contains(t, page, `dapple_catalogue_replica_bytes{rse="DISK_1",state="AVAILABLE"} 15`)
	require.Contains(t, page, `dapple_catalogue_replicas{rse="DISK_1",state="BAD"} 0`)

	// The rest of the page is there where the store is not.
	ts.Store.Fault = errors.New("broken")
	require.Contains(t, ts.Do("GET", "/metrics", "").Body.String(), "dapple_build_info")
}
