package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestEmptyListForUnknownDIDs(t *testing.T) {
	const option, unknown = "/config/dapple/empty_list_for_unknown_dids/", `{"dids": [{"scope": "s", "name": "none"}]}`
	ts := newReplicaServer(t)
	ts.Do("PUT", option+"True", "").Want(t, 201, "")
	for accept, want := range map[string]string{edge.TypeLines: `^$`, edge.TypeJSON: `^\[\]\s*$`, edge.TypeMetalink: `</metalink>\s*$`} {
		require.Regexp(t, want, ts.Do("POST", "/replicas/list", unknown, apitest.As("joe"), apitest.Header("Accept", accept)).Want(t, 200, "").Body.String())
	}
	ts.Do("POST", "/replicas/list?page_size=1", unknown).Want(t, 200, "")
	ts.Do("POST", "/replicas/list", unknown, apitest.Header("Accept", edge.TypeReplicas)).Want(t, 404, "DataIdentifierNotFound")
	ts.Do("GET", "/replicas/s/none", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("PUT", option+"false", "").Want(t, 201, "")
	ts.Do("POST", "/replicas/list", unknown).Want(t, 404, "DataIdentifierNotFound")
}

// A link that began with two slashes would lead the client, with its token, to another host.
func TestLinksAfterLeadingSlashes(t *testing.T) {
	ts := newReplicaServer(t)
	first := ts.Do("GET", "///accounts?page_size=1", "").Want(t, 200, "")
	require.Regexp(t, `^</accounts\?`, first.Header().Get("Link"))
	ts.Do("GET", "/accounts?page_size=1&after="+first.Header().Get(edge.HeaderNext), "").Want(t, 200, "")
}

func TestSizesWrittenAsFloats(t *testing.T) {
	ts := newReplicaServer(t)
	for size, status := range map[string]int{"500.0": 201, "5e+02": 201, "5.0E2": 201, "500.5": 400, "-500.0": 400, "9007199254740993.0": 400, "1e999": 400} {
		got := ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "sized", "bytes": `+size+`}]}`)
		require.Equal(t, status, got.Code, size)
	}
	require.Contains(t, ts.Do("GET", "/dids/s/sized", "").Body.String(), `"bytes": 500,`)
}
