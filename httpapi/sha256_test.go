package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const (
	someSHA256  = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"
	otherSHA256 = "2d711642b726b04401627ca9fbac32f5c8530fb1903cc4db02258717921a4881"
)

// fileAt is the body of a request about the file s:x at an RSE, with more fields.
func fileAt(rse, more string) string {
	return `{"rse": "` + rse + `", "files": [{"scope": "s", "name": "x", "bytes": 5, ` + more + `}]}`
}

func withSHA256(sum string) string { return `"sha256": "` + sum + `"` }

func TestSHA256IsShownOnlyIfAFileHasOne(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/dids/s/set", `{"type": "DATASET", "dids": [{"scope": "s", "name": "a"}]}`).Want(t, 201, "")
	const list = `{"dids": [{"scope": "s", "name": "set"}]}`
	reads := func() []string {
		return []string{
			ts.Do("POST", "/replicas/list", list).Want(t, 200, "").Body.String(),
			ts.Do("POST", "/replicas/list", list, apitest.Header("Accept", "application/metalink4+xml")).Want(t, 200, "").Body.String(),
			ts.Do("POST", "/replicas/list", list, apitest.Header("Accept", "application/vnd.dapple.replicas+protobuf")).Want(t, 200, "").Body.String(),
			ts.Do("GET", "/dids/s/set/dids", "").Want(t, 200, "").Body.String(),
			ts.Do("GET", "/dids/s/set/files", "").Want(t, 200, "").Body.String(),
			ts.Do("GET", "/dumps/files", "").Want(t, 200, "").Body.String(),
		}
	}
	for _, body := range append(reads(), ts.Do("GET", "/dids/s/a", "").Body.String()) {
		require.NotRegexp(t, "sha-?256", body)
	}

	ts.Do("POST", "/dids/s/set/dids", `{"rse": "ONE", "dids": [{"scope": "s", "name": "x", "bytes": 5, `+withSHA256(someSHA256)+`}]}`).Want(t, 201, "")
	for _, body := range append(reads(), ts.Do("GET", "/dids/s/x", "").Body.String()) {
		require.Equal(t, 1, strings.Count(body, someSHA256), body)
	}
	require.Contains(t, reads()[1], `<hash type="sha-256">`)
	require.NotContains(t, ts.Do("GET", "/dumps/replicas", "").Want(t, 200, "").Body.String(), someSHA256)
	require.NotContains(t, ts.Do("GET", "/dids/s/x/meta?plugin=ALL", "").Want(t, 200, "").Body.String(), someSHA256)
}

func TestAnotherSHA256IsRefused(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas", fileAt("ONE", withSHA256("abc"))).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/replicas", fileAt("ONE", withSHA256(someSHA256)+`, "meta": {"sha256": "mine"}`)).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/dids/s/x/meta?plugin=JSON", "").Want(t, 200, "").Body.String(), `"mine"`)

	require.Contains(t, ts.Do("POST", "/replicas", fileAt("TWO", withSHA256(otherSHA256))).Want(t, 409, "DataIdentifierAlreadyExists").Body.String(), "sha256")
	ts.Do("POST", "/replicas", fileAt("TWO", withSHA256(strings.ToUpper(someSHA256)))).Want(t, 201, "")

	ts.Do("POST", "/dids/s/set", `{"type": "DATASET"}`).Want(t, 201, "")
	child := func(sum string) string { return `{"dids": [{"scope": "s", "name": "x", ` + withSHA256(sum) + `}]}` }
	ts.Do("POST", "/dids/s/set/dids", child("abc")).Want(t, 400, "InvalidObject")
	require.Contains(t, ts.Do("POST", "/dids/s/set/dids", child(otherSHA256)).Body.String(), "sha256 mismatch")
	ts.Do("POST", "/dids/s/set/dids", child(someSHA256)).Want(t, 201, "")
}

func TestMoversSayThatTheyCheckSHA256(t *testing.T) {
	ts := moverServer(t)
	require.Len(t, leased(t, ts, "/transfers/lease", ""), 1)
	ts.Do("POST", "/replicas", fileAt("ONE", withSHA256(someSHA256))).Want(t, 201, "")
	ts.Do("POST", "/rules/", `{"dids": [{"scope": "s", "name": "x"}], "account": null, "copies": 1, "rse_expression": "TWO"}`).Want(t, 201, "")

	require.Empty(t, leased(t, ts, "/transfers/lease", ""))
	require.Empty(t, leased(t, ts, "/transfers/lease", `{"mover": {"schemes": ["davs"]}}`))
	jobs := leased(t, ts, "/transfers/lease", `{"mover": {"schemes": ["davs"], "sha256": true}}`)
	require.Len(t, jobs, 1)
	require.Equal(t, someSHA256, jobs[0]["sha256"])
	ts.Do("POST", "/transfers/report", `{"reports": [`+named(t, jobs[0], `, "outcome": "done", `+withSHA256(someSHA256))+`]}`).Want(t, 200, "")
	require.Contains(t, ts.Do("GET", "/replicas/s/x", "").Body.String(), `"TWO": "AVAILABLE"`)

	require.JSONEq(t, `{"not_verified": []}`, ts.Do("POST", "/replicas/verified", fileAt("ONE", withSHA256(someSHA256))).Body.String())
	require.Contains(t, ts.Do("POST", "/replicas/verified", fileAt("ONE", withSHA256(otherSHA256))).Body.String(), "another checksum")
}

// POST /dids ignores unknown keys of its children, and 0.5.0 did not know sha256.
func TestNewDatasetsAcceptASHA256InAnotherForm(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas", fileAt("ONE", withSHA256(someSHA256))).Want(t, 201, "")
	dataset := func(name, sum string) string {
		return `[{"scope": "s", "name": "` + name + `", "type": "DATASET", "dids": [{"scope": "s", "name": "x", ` + withSHA256(sum) + `}]}]`
	}
	ts.Do("POST", "/dids", dataset("base64", "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=")).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/dids/s/base64/dids", "").Want(t, 200, "").Body.String(), someSHA256)
	require.Contains(t, ts.Do("POST", "/dids", dataset("other", otherSHA256)).Body.String(), "sha256 mismatch")
}
