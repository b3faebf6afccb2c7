package migration

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrucio"
	"github.com/dapple-catalogue/dapple/tools/ruciodb"
	"github.com/dapple-catalogue/dapple/tools/shadow/jsondiff"
)

// leftOut are keys of Rucio's answers that no copy needs, and that are not read from the database.
var leftOut = map[string][]string{
	"/rses": {"availability", "created_at", "deleted", "deleted_at", "updated_at", "vo"},
	"/rses/NONDET": {
		"availability", "credentials", "domain", "qos_class", "sign_url", "verify_checksum",
	},
	"/accounts/alice/limits/global": {"resolved_rse_ids", "resolved_rses"},
	"/export":                       {"rses", "created_at", "dest_rse_id", "ranking", "src_rse_id", "updated_at"},
	"/replicas/list":                {"pfns"},
	"/dids/bulkfiles":               {"adler32", "bytes", "events", "guid"},
	"/dids/bulkmeta": {
		"complete", "deleted_at", "is_archive", "is_new", "length",
	},
	"/subscriptions":        {"created_at", "expired_at", "id", "last_processed", "updated_at"},
	"/replicas/bad/summary": {"rse_id"},
	"/replicas/bad/states":  {"rse_id", "updated_at"},
	"/rules": {
		"bytes", "deleted_at", "split_container", "stuck_at", "updated_at",
	},
}

// added are keys that only the database tells.
var added = map[string][]string{"/accounts/alice/identities": {"default"}, "/replicas/bad/states": {"reason", "expires_at"}}

// compareReads compares each read of a copy with the answer of Rucio's server on the same database.
func compareReads(t *testing.T, rucio testrucio.Server, database *ruciodb.Database) {
	token := logIn(t, rucio.URL)
	files := []client.DIDName{did("special/file"), did("set0001/file0007"), did("lost")}
	some := append([]client.DIDName{did("special"), did("set0001"), did("all")}, files...)
	for _, read := range []struct {
		method, path string
		body         any
	}{
		{"GET", "/accounts", nil},
		{"GET", "/accounts/alice/attr", nil},
		{"GET", "/accounts/alice/identities", nil},
		{"GET", "/accounts/alice/limits/local", nil},
		{"GET", "/accounts/alice/limits/global", nil},
		{"GET", "/scopes", nil},
		{"GET", "/scopes/owner", nil},
		{"GET", "/rses", nil},
		{"GET", "/rses/NONDET", nil},
		{"GET", "/rses/NONDET/attr", nil},
		{"GET", "/rses/NONDET/limits", nil},
		{"GET", "/export", nil},
		{"GET", "/dids/data/dids/search?long=true&type=file", nil},
		{"GET", "/dids/data/dids/search?long=true&type=collection", nil},
		{"GET", "/dids/data/all/dids", nil},
		{"POST", "/dids/bulkmeta", map[string]any{"dids": some, "plugin": client.FixedMetadata}},
		{"POST", "/dids/bulkmeta", map[string]any{"dids": some, "plugin": client.OwnMetadata}},
		{"POST", "/dids/bulkfiles", map[string]any{"dids": []client.DIDName{did("special"), did("set0001"), did("set0002")}}},
		{"POST", "/replicas/list", client.ReplicaQuery{DIDs: files, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}},
		{"GET", "/rules?scope=data", nil},
		{"GET", "/subscriptions", nil},
		{"GET", "/replicas/bad/summary", nil},
		{"GET", "/replicas/bad/states?state=S&rse=DISK&younger_than=2020-01-01T00:00:00.000000", nil},
		{"GET", "/replicas/bad/states?state=B&rse=DISK", nil},
	} {
		t.Run(read.method+" "+read.path, func(t *testing.T) {
			body, err := json.Marshal(read.body)
			require.NoError(t, err)
			path, _, _ := strings.Cut(read.path, "?")
			want := without(ask(t, http.DefaultTransport, token, read.method, rucio.URL+read.path, body), leftOut[path])
			got := without(ask(t, database, token, read.method, "http://rucio"+read.path, body), added[path])
			// Rucio leaves out the numbers of this one that are 0.
			for _, difference := range (jsondiff.Rules{Superset: path == "/replicas/bad/summary"}).Compare(want, got) {
				t.Error(difference)
			}
		})
	}
}

// ask returns the values of an answer.
func ask(t *testing.T, transport http.RoundTripper, token, method, url string, body []byte) []any {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, url, bytes.NewReader(body))
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", token)
	response, err := (&http.Client{Transport: transport}).Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Equal(t, http.StatusOK, response.StatusCode, "%s", text)
	for _, endless := range []string{"Infinity", "1e999"} { // neither is a number to encoding/json
		text = bytes.ReplaceAll(text, []byte(endless), []byte("1e99"))
	}
	values, err := jsondiff.ParseLines(text)
	require.NoError(t, err)
	require.NotEmpty(t, values, "nothing to compare")
	return values
}

// logIn returns a token of Rucio's server.
func logIn(t *testing.T, url string) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url+"/auth/userpass", nil)
	require.NoError(t, err)
	for name, value := range map[string]string{"Account": "root", "Username": testrucio.User, "Password": testrucio.Password} {
		request.Header.Set("X-Rucio-"+name, value)
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode)
	return response.Header.Get("X-Rucio-Auth-Token")
}

// without removes keys of objects.
func without(value any, keys []string) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = without(value[i], keys)
		}
	case map[string]any:
		for key := range value {
			if slices.Contains(keys, key) {
				delete(value, key)
			} else {
				value[key] = without(value[key], keys)
			}
		}
	}
	return value
}
