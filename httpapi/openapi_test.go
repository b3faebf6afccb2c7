package httpapi

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// loadDocument returns the description of the API.
func loadDocument(t *testing.T) *openapi3.T {
	t.Helper()
	text, err := OpenAPI()
	require.NoError(t, err)
	document, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	return document
}

// TestEveryRouteIsDescribed compares the table of routes with the document, both ways.
func TestEveryRouteIsDescribed(t *testing.T) {
	ts := newTestServer(t)
	document := loadDocument(t)
	require.NoError(t, document.Validate(t.Context()))
	described := map[string]bool{}
	for path, item := range document.Paths.Map() {
		for method, operation := range item.Operations() {
			described[method+" "+path] = true
			require.NotEmpty(t, operation.Summary, "%s %s", method, path)
		}
	}
	variable := regexp.MustCompile(`[:*](\w+)`)
	for _, r := range ts.api.routes() {
		if r.Access == edge.NotServed {
			continue
		}
		name := r.Method + " " + variable.ReplaceAllString(r.Path, "{$1}")
		require.True(t, described[name], "%s is in no yaml file beside its handler", name)
		delete(described, name)
		operation := document.Paths.Value(strings.TrimPrefix(name, r.Method+" ")).GetOperation(r.Method)
		require.Equal(t, r.Access == edge.AccessPublic, operation.Security != nil, "%s: whether it needs a token", name)
		require.Equal(t, r.Reads(), operation.Parameters.GetByInAndName("query", "consistency") != nil, "%s: whether it is read at a level", name)
	}
	require.Empty(t, described, "described and not served")
}

// The document names the states that there are.
func TestStatesAreDescribed(t *testing.T) {
	document := loadDocument(t)
	var names []any
	for _, state := range command.ReplicaStates() {
		names = append(names, state.String())
	}
	states := document.Components.Schemas["Replica"].Value.Properties["states"].Value
	require.ElementsMatch(t, names, states.AdditionalProperties.Schema.Value.Enum)
}

func TestAPIDocument(t *testing.T) {
	ts := newTestServer(t)
	got := ts.Do("GET", "/openapi.json", "", func(r *http.Request) { r.Header.Del(rucio.HeaderToken) }).Want(t, 200, "")
	require.Equal(t, "3.1.0", got.Value(t).(map[string]any)["openapi"])
	page := ts.Do("GET", "/docs", "", func(r *http.Request) { r.Header.Del(rucio.HeaderToken) }).Want(t, 200, "")
	require.Equal(t, "text/html; charset=utf-8", page.Header().Get("Content-Type"))
	require.Contains(t, page.Header().Get("Content-Security-Policy"), "default-src 'none'")
	require.NotContains(t, page.Header().Get("Content-Security-Policy"), "unsafe")
	files := regexp.MustCompile(`(?:src|href)="(/docs/[^"]+)"`).FindAllStringSubmatch(page.Body.String(), -1)
	require.Len(t, files, 4)
	for _, file := range files {
		plain := ts.Do("GET", file[1], "", apitest.Header(rucio.HeaderToken, ""), apitest.Header("Accept-Encoding", "gzip;q=0")).Want(t, 200, "")
		require.Contains(t, strings.ToLower(plain.Body.String()), "swagger", file[1])
		if packed := ts.Do("GET", file[1], "", apitest.Header("Accept-Encoding", "gzip")); plain.Body.Len() > 10_000 {
			require.Equal(t, "gzip", packed.Header().Get("Content-Encoding"))
			unpacked, err := gzip.NewReader(packed.Body)
			require.NoError(t, err)
			b, err := io.ReadAll(unpacked)
			require.NoError(t, err)
			require.True(t, bytes.Equal(plain.Body.Bytes(), b), file[1])
		}
	}
	ts.Do("GET", "/docs/oauth2-redirect.html", "").Want(t, 404, "KeyNotFound")
}

func TestIntegersHave64Bits(t *testing.T) {
	text, err := OpenAPI()
	require.NoError(t, err)
	integers := regexp.MustCompile(`\{[^{}]*"type":(\[[^]]*)?"integer"`).FindAllString(string(text), -1)
	require.Greater(t, len(integers), 100)
	for _, schema := range integers {
		require.Contains(t, schema, `"format":"int64"`)
	}
}

func TestListsDeclareTheirArray(t *testing.T) {
	lists := 0
	for _, e := range exampleRequests(t) {
		response := e.Responses.Status(200)
		if response == nil || response.Value.Content[edge.TypeLines] == nil || !runsInDemo.MatchString(e.path) {
			continue
		}
		lists++
		for _, accept := range []string{"application/json", "application/json; charset=utf-8"} {
			got := e.send(strings.TrimPrefix(jsonText(t, e.body), "null"), apitest.Header("Accept", accept)).Want(t, 200, "")
			require.NoError(t, response.Value.Content[edge.TypeJSON].Schema.Value.VisitJSON(got.Value(t)), e.OperationID)
		}
	}
	require.Greater(t, lists, 20)
}
