package httpapi

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestListedChecksumsRegisterASecondReplica(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "copied", "bytes": 5, "md5": "0123456789abcdef0123456789abcdef"}]}`).Want(t, 201, "")
	list := func() map[string]any {
		return ts.Do("GET", "/replicas/s/copied", "").Want(t, 200, "").Lines(t)[0].(map[string]any)
	}
	listed, file := list(), map[string]any{}
	for _, key := range []string{"scope", "name", "bytes", "adler32", "md5", "sha256"} {
		file[key] = listed[key]
	}
	body, err := json.Marshal(map[string]any{"rse": "TWO", "files": []any{file}})
	require.NoError(t, err)
	require.Contains(t, string(body), `"adler32":null`)
	ts.Do("POST", "/replicas", string(body)).Want(t, 201, "")

	after := list()
	require.Equal(t, map[string]any{"ONE": "AVAILABLE", "TWO": "AVAILABLE"}, after["states"])
	require.Equal(t, []any{nil, listed["md5"]}, []any{after["adler32"], after["md5"]})
}

func TestOnlyARegistrationTakesNullAsAbsent(t *testing.T) {
	ts := newReplicaServer(t)
	body := func(name, fields string) string {
		return fmt.Sprintf(`{"rse": "ONE", "ignore_availability": null, "files": [{"scope": "s", "name": %q, %s}]}`, name, fields)
	}
	ts.allowUnknownNames() // PUT has no ignore_availability
	for _, key := range []string{"adler32", "md5", "sha256", "pfn", "path", "state", "meta", "set_meta", "replace"} {
		null := fmt.Sprintf(`%q: null`, key)
		for _, path := range []string{"/replicas", "/replicas?on_error=report"} {
			got := ts.Do("POST", path, body(key, `"bytes": 1, `+null)).Want(t, 201, "")
			require.Empty(t, got.Header().Get(edge.HeaderIgnored), key)
		}
		ts.Do("PUT", "/replicas", body(key, `"state": "A", `+null)).Want(t, 400, "InvalidObject")
		ts.Do("DELETE", "/replicas", body(key, null)).Want(t, 400, "InvalidObject")
	}
	for _, fields := range []string{`"replace": true, "if_version": null`, `"if_version": null`, `"adler": null`, `"bytes": null`} {
		ts.Do("POST", "/replicas", body("refused", `"bytes": 1, `+fields)).Want(t, 400, "InvalidObject")
	}
}

func TestErrorsAreLabelledForClientsOfJSON(t *testing.T) {
	ts := newReplicaServer(t)
	for accept, want := range map[string]string{
		"application/json": edge.TypeJSON, "application/json; charset=utf-8": edge.TypeJSON, "application/json, application/*+json": edge.TypeJSON,
		"": edge.TypeBytes, "*/*": edge.TypeBytes, edge.TypeLines: edge.TypeBytes, "application/json;q=0": edge.TypeBytes,
	} {
		for _, request := range [][3]string{{"GET", "/nowhere"}, {"GET", "/replicas/s/none"}, {"POST", "/replicas", "{"}, {"PATCH", "/ping"}} {
			got := ts.Do(request[0], request[1], request[2], apitest.Header("Accept", accept))
			assert.Equal(t, want, got.Header().Get("Content-Type"), "%v with %q", request, accept)
			assert.Contains(t, got.Header().Values("Vary"), "Accept")
			require.Contains(t, got.Value(t), "ExceptionClass")
		}
	}
}

func TestChallengeTellsAWrongTokenFromMissingRights(t *testing.T) {
	ts := newTestServer(t)
	ts.Found()
	ts.authenticateBy(ts.api.authService)
	for token, want := range map[string]string{"wrong": "invalid_token", ts.Token("joe"): "insufficient_scope"} {
		got := ts.Do("POST", "/rses/NEW", "{}", apitest.Bearing(""), apitest.Header("Authorization", "Bearer "+token))
		require.Equal(t, `Bearer realm="dapple", error="`+want+`"`, got.Header().Get("WWW-Authenticate"))
	}
}

func TestOpenAPITypesErrorsAsJSON(t *testing.T) {
	text, err := OpenAPI()
	require.NoError(t, err)
	var document object
	require.NoError(t, json.Unmarshal(text, &document))
	for want, response := range map[string]object{
		"Error":           objectAt(document, "components", "responses", "NotFound"),
		"VersionMismatch": objectAt(document, "components", "responses", "OtherVersions"),
		"ChangesGone":     objectAt(document, "paths", "/changes", "get", "responses", "410"),
	} {
		require.Equal(t, "#/components/schemas/"+want, objectAt(response, "content", edge.TypeJSON, "schema")["$ref"])
	}
}
