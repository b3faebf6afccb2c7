package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestTombstoneTimes(t *testing.T) {
	ts := newReplicaServer(t)
	body := func(tombstone string) string {
		return `{"replicas": [{"scope": "s", "name": "a", "rse": "ONE"` + tombstone + `}]}`
	}
	for _, at := range []string{`"2026-01-31T06:00:00.000007"`, `"1970-01-01T00:00:00.000000"`, `null`} {
		ts.Do("PUT", "/replicas/tombstone", body(`, "tombstone": `+at)).Want(t, 200, "")
		answer := ts.Do("POST", "/replicas/exists", `{"dids": [{"scope": "s", "name": "a"}], "details": true, "rse_expression": "ONE"}`)
		require.Contains(t, answer.Body.String(), `"good":true,"borrowed":false,"returns":null,"locked":false,"tombstone":`+at+`}]`)
	}
	before := ts.Store.Index
	for _, at := range []string{`null`, `""`, `"2999-01-01"`, `"01/01/2999"`, `32472144000`, `false`, `{}`} {
		for target, text := range map[string]string{
			"/replicas/tombstone":  body(`, "tombstone": ` + at),
			"/replicas/tombstone/": `{"tombstone": ` + at + ", " + body("")[1:],
			"/replicas/tombstone?tombstone=" + strings.Trim(at, `"`): body(""),
		} {
			require.Contains(t, ts.Do("POST", target, text).Want(t, 400, "ValueError").Body.String(), "PUT /replicas/tombstone")
		}
	}
	ts.Do("PUT", "/replicas/tombstone", body(`, "tombstone": ""`)).Want(t, 400, "ValueError")
	require.Equal(t, before, ts.Store.Index)
	ts.Do("POST", "/replicas/tombstone", body(`, "tombstone": "2020-01-01"`)).Want(t, 201, "")
	ts.Do("PUT", "/replicas/tombstone", body("")).Want(t, 400, "KeyError")
	ts.Do("PUT", "/replicas/tombstone", body(`, "tombstone": "soon"`)).Want(t, 400, "ValueError")
	ts.Do("PUT", "/replicas/tombstone", body(`, "tombstone": "1960-01-01T00:00:00"`)).Want(t, 400, "ValueError")
	ts.Do("PUT", "/replicas/tombstone", body(`, "tombstone": null`), apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// A copy can say where a lost file was lost. No other file becomes lost by that.
func TestOnlyLostFilesAreDeclaredLost(t *testing.T) {
	ts := newReplicaServer(t)
	answer := ts.Do("POST", "/replicas/bad/pfns", `{"pfns": ["davs://one.example/none"], "state": "LOST"}`).Want(t, 400, "ValueError")
	require.Contains(t, answer.Body.String(), "no replica of a file that is lost")
}
