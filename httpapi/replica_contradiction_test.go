package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

const classDiffers = "FileConsistencyMismatch"

// registrationsOf returns a request for each route that registers the file /vo/s/d/f, with further keys in its item.
func registrationsOf(keys string) map[string]string {
	const facts = `"bytes": 5, "adler32": "0cc737eb", `
	item := `{"scope": "s", "name": "/vo/s/d/f", ` + facts + keys + `}`
	children := `"rse": "STORE", "dids": [` + item + `]`
	return map[string]string{
		"/replicas":         `{"rse": "STORE", "files": [` + item + `]}`,
		"/dids/s/set/dids":  `{` + children + `}`,
		"/dids/attachments": `{"ignore_duplicate": true, "attachments": [{"scope": "s", "name": "other", ` + children + `}]}`,
		"/dids/s/new":       `{"type": "DATASET", ` + children + `}`,
		"/dirac/addfiles":   `{"lfns": [{"lfn": "/vo/s/d/f", "rse": "STORE", ` + facts + keys + `}]}`,
	}
}

// newContradictedServer has the file of registrationsOf at the path /old, in a state.
func newContradictedServer(t *testing.T, level uint32, state string) *testServer {
	ts := newQueryServer(t, false, level)
	ts.Command(command.TypeAddScope, &command.AddScope{Name: "vo", Account: "root"})
	ts.Do("POST", "/dids/s/set", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/other", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/replicas", registrationsOf(`"state": "` + state + `", "pfn": "` + storeFolder + `old"`)["/replicas"]).Want(t, 201, "")
	return ts
}

func TestEveryRegistrationRefusesAContradiction(t *testing.T) {
	for _, c := range []struct{ state, path, remedy, kept string }{
		{"A", "new", "send PUT /replicas with the replica's 'state' and the new 'path'", "path_kept"},
		{"C", "old", "set the state with PUT /replicas", "state_kept"},
		{"U", "old", "set the state with PUT /replicas", "state_kept"},
		{"T", "old", "set the state with PUT /replicas", "state_kept"},
	} {
		refusing, earlier := newContradictedServer(t, kv.Level20, c.state), newContradictedServer(t, kv.Level19, c.state)
		requests := registrationsOf(`"pfn": "` + storeFolder + c.path + `"`)
		for route, body := range requests {
			assert.Contains(t, refusing.Do("POST", route, body).Want(t, 409, classDiffers).Body.String(), c.remedy, route)
			earlier.Do("POST", route, body).Want(t, 201, "")
		}
		refusing.Do("GET", "/dids/s/new/status", "").Want(t, 404, "DataIdentifierNotFound")

		stated := registrationsOf(`"state": "A", "pfn": "` + storeFolder + c.path + `"`)["/replicas"]
		refusing.Do("POST", "/replicas?versions=true", stated).Want(t, 409, classDiffers)
		report := refusing.Do("POST", "/replicas?on_error=report", stated).Want(t, 201, "")
		assert.Contains(t, report.Body.String(), `"`+c.kept+`": true`)
	}
}

func TestAnEqualRegistrationSucceeds(t *testing.T) {
	ts := newContradictedServer(t, kv.Level20, "A")
	for route, body := range registrationsOf(`"pfn": "` + storeFolder + `old"`) {
		assert.Equal(t, 201, ts.Do("POST", route, body).Code, route)
	}

	for _, keys := range []string{
		`"state": "C", "pfn": "` + storeFolder + `old"`, // as a repeated upload sends
		`"pfn": "davs://store.example/my data/old"`,
		`"pfn": "` + storeFolder + `%6Fld"`,
		`"pfn": "` + storeFolder + `old?X-Amz-Signature=0"`,
	} {
		assert.Equal(t, 201, ts.Do("POST", "/replicas", registrationsOf(keys)["/replicas"]).Code, keys)
	}

	// In a scope whose names are paths, an escape makes another file.
	require.Equal(t, 201, ts.statusOfRegistering("p", "f", storeFolder+"a%20b"))
	assert.Equal(t, 409, ts.statusOfRegistering("p", "f", storeFolder+"a b"))
}

func TestTheRemediesOfAContradictionWork(t *testing.T) {
	for _, state := range []string{"A", "C", "U", "T"} {
		ts := newContradictedServer(t, kv.Level20, state)
		moved := registrationsOf(`"state": "` + state + `", "pfn": "` + storeFolder + `new"`)["/replicas"]
		ts.Do("POST", "/replicas", moved).Want(t, 409, classDiffers)

		move := `{"rse": "STORE", "files": [{"scope": "s", "name": "/vo/s/d/f", "state": "` + state + `", "path": "new"}]}`
		ts.Do("PUT", "/replicas", move).Want(t, 200, "")
		ts.Do("POST", "/replicas", moved).Want(t, 201, "")
	}

	ts := newContradictedServer(t, kv.Level20, "C")
	moved := registrationsOf(`"pfn": "` + storeFolder + `new"`)["/replicas"]
	ts.Do("POST", "/replicas", moved).Want(t, 409, classDiffers)

	ts.Do("PUT", "/replicas", `{"rse": "STORE", "files": [{"scope": "s", "name": "/vo/s/d/f", "state": "A", "path": "new"}]}`).Want(t, 200, "")
	assert.Empty(t, ts.Do("POST", "/replicas", moved).Want(t, 201, "").Raw(edge.HeaderIgnored))
}

func TestABadReplicaIsNotSkippedAsAvailable(t *testing.T) {
	const files = `{"rse": "STORE", "files": [{"scope": "s", "name": "bad", "bytes": 5}, {"scope": "s", "name": "new", "bytes": 5}]}`
	for level, want := range map[uint32]int{kv.Level19: 201, kv.Level20: 409} {
		ts := newQueryServer(t, true, level)
		ts.Do("POST", "/replicas", `{"rse": "STORE", "files": [{"scope": "s", "name": "bad", "bytes": 5, "state": "D"}]}`).Want(t, 201, "")
		assert.Equal(t, want, ts.Do("POST", "/replicas", files).Code)
	}
}

func TestDeterministicRSERefusesAnotherPath(t *testing.T) {
	withPath := func(path string) string {
		return fmt.Sprintf(`{"rse": "STORE", "files": [{"scope": "s", "name": "f", "bytes": 5, "state": "A", "path": %q}]}`, path)
	}
	computed := hashedPath("s", "f")

	ts := newQueryServer(t, true, kv.NewestFeatureLevel)
	for _, method := range []string{"POST", "PUT"} {
		refusal := ts.Do(method, "/replicas", withPath("elsewhere")).Want(t, 409, classDiffers).Body.String()
		assert.Contains(t, refusal, computed)
		assert.Contains(t, refusal, "Store the file at that path")
		accepted := ts.Do(method, "/replicas", withPath(computed))
		assert.Less(t, accepted.Code, 300)
		assert.Empty(t, accepted.Raw(edge.HeaderIgnored), method)
		assert.Less(t, ts.Do(method, "/replicas", withPath("/"+computed)).Code, 300)
	}

	two := strings.Replace(withPath("elsewhere"), "[", `[{"scope": "s", "name": "g", "bytes": 5}, `, 1)
	assert.Equal(t, []int{201, 409}, statusesOf(t, ts.Do("POST", "/replicas?on_error=report", two).Want(t, 207, "").Body.Bytes()))
}
