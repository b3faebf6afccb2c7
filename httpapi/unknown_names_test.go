package httpapi

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/internal/version"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// checkedRequest is a good request to a route that refuses unknown names. Each call of send starts from the same catalogue.
type checkedRequest struct {
	roleRow
	names *edge.RouteNames
	send  func(target, body string) apitest.Answer
	// hasChanged reports whether the last request has reached the log, or the cluster's members.
	hasChanged func() bool
}

func (r *checkedRequest) route() string { return r.method + " " + r.path }

func (r *checkedRequest) hasList() bool { return strings.HasPrefix(r.body, "[") }

// checkedRequests returns a request for each route of the route table that is not exempt.
func checkedRequests(t *testing.T, prepare ...func(*testServer)) (all []checkedRequest) {
	t.Helper()
	ts := newRoleServer(t)
	for _, step := range prepare {
		step(ts)
	}
	start, index := ts.Store.Tx, ts.Store.Index

	for _, r := range ts.api.routes() {
		if r.Names == nil {
			continue
		}
		row := roleRows[slices.IndexFunc(roleRows, func(row roleRow) bool { return row.method == r.Method && row.path == r.Path })]

		all = append(all, checkedRequest{
			roleRow: row, names: r.Names,
			send: func(target, body string) apitest.Answer {
				ts.Store.Tx, ts.cluster.changed = start.Clone(), nil
				ts.Store.Advance(ts.Store.Index + 1)
				index = ts.Store.Index
				return ts.Do(row.method, target, body, identityHeaders(row))
			},
			hasChanged: func() bool { return ts.Store.Index != index || ts.cluster.changed != nil },
		})
	}
	return all
}

// withParameters adds query parameters to a target. Their value is "true", unless values has another.
func withParameters(target string, names []string, values map[string]string) string {
	for _, name := range names {
		separator := "?"
		if strings.Contains(target, "?") {
			separator = "&"
		}
		target += separator + name + "=" + cmp.Or(values[name], "true")
	}
	return target
}

// withKeys adds keys to a body that is a JSON object, or empty.
func withKeys(body string, keys ...string) string {
	added := `{"` + strings.Join(keys, `": true, "`) + `": true`
	if body == "" || body == "{}" {
		return added + "}"
	}
	return added + ", " + body[1:]
}

func TestEveryRouteRefusesUnknownNames(t *testing.T) {
	var takeAnyParameter, takeAnyKey []string
	writes := 0

	for _, r := range checkedRequests(t) {
		refuses := func(got apitest.Answer) bool {
			if got.Code < 400 {
				return false
			}
			status := 400
			if r.route() == "PUT /dids/:scope/*name/status" && got.Class() == "UnsupportedStatus" {
				status = 409 // Rucio's own refusal, which its clients expect
			}

			assert.Equal(t, status, got.Code, "%s: %s", r.route(), got.Body)
			assert.Contains(t, got.Body.String(), "colour", r.route())
			assert.False(t, r.hasChanged(), r.route())
			return true
		}

		if !refuses(r.send(withParameters(r.target, []string{"colour"}, nil), r.body)) {
			takeAnyParameter = append(takeAnyParameter, r.route())
		}

		body := withKeys(r.body, "colour")
		switch {
		case r.hasList():
			body = withKeys("", "colour")
		case r.route() == "POST /config":
			body = `{"colour": {"option": 1}}`
		}
		if !refuses(r.send(r.target, body)) {
			takeAnyKey = append(takeAnyKey, r.route())
		}

		assert.NotContains(t, r.send(r.target, r.body).Body.String(), "unknown key '", r.route())
		if r.hasChanged() {
			writes++
		}
	}

	assert.ElementsMatch(t, []string{"GET /accounts", "GET /dids/:scope/dids/search"}, takeAnyParameter, "their parameters are data")
	assert.Equal(t, []string{"POST /config"}, takeAnyKey, "its keys are data")
	assert.Greater(t, writes, 80, "the same requests without the name do change something")
}

func TestExemptRoutesAcceptUnknownNames(t *testing.T) {
	ts := newRoleServer(t)

	var exempt []string
	for _, r := range ts.api.routes() {
		if r.Names == nil && r.Access != edge.NotServed && !strings.HasPrefix(r.Path, "/auth/") {
			exempt = append(exempt, r.Path)
		}
	}
	require.ElementsMatch(t, uncheckedPaths, exempt)

	ts.Do("GET", "/readyz?colour=red", "").Want(t, 200, "")
	ts.Do("GET", "/auth/userpass?colour=red", "", apitest.Credentials("root", "ddmlab", "secret")).Want(t, 200, "")
	ts.Do("POST", "/transfers/lease?colour=red", `{"colour": "red"}`).Want(t, 200, "")
}

func TestRefusalSuggestsAName(t *testing.T) {
	const dids = `"dids": [{"scope": "own", "name": "f"}]`
	ts := newRoleServer(t)

	for _, c := range []struct{ method, target, body, want string }{
		{"GET", "/rses?expresion=DISK", "", "unknown parameter 'expresion' for GET /rses: the nearest known name is 'expression'"},
		{"GET", "/rules?acount=ann", "", "the nearest known name is 'account'"},
		{"GET", "/files/own?prefx=a", "", "the nearest known name is 'prefix'"},
		{"POST", "/replicas/list", `{"rse": "TAPE", ` + dids + `}`, "unknown key 'rse' for POST /replicas/list: the nearest known name is 'rse_expression'"},
		{"POST", "/replicas/list?all_states=true", `{` + dids + `}`, "'all_states' for POST /replicas/list: it belongs in the body"},
		{"POST", "/replicas", `{"on_error": "report"}`, "'on_error' for POST /replicas: it belongs in the query"},
		{"POST", "/rules", `{"lock": true, "copies": 1, "rse_expression": "DISK", "account": "root", ` + dids + `}`, "is 'locked'"},
		{"POST", "/rses/NEW", `{"keep_last_copies": true}`, ": the known names are ASN, ISP, availability"},
		{"PUT", "/rses/DISK", `{"availability_wrte": false}`, "the nearest known name is 'availability_write'"},
		{"PUT", "/accounts/ann", `{"e-mail": "a@b.c"}`, "the nearest known name is 'email'"},
		{"DELETE", "/rses/EMPTY?force=true", "", "'force' for DELETE /rses/:rse: leave it out"},
		{"POST", "/dids/attachments", `{"attachments": [], "ignore\u005fduplicates": true}`, "is 'ignore_duplicate'"},
	} {
		got := ts.Do(c.method, c.target, c.body)
		assert.Equal(t, 400, got.Code, c.target)
		assert.Contains(t, got.Body.String(), c.want)
	}
}

func TestHarmlessNamesAreAccepted(t *testing.T) {
	const file = `{"scope": "own", "name": "f", "colour": "red"}`
	ts := newRoleServer(t)

	for _, c := range [][4]string{
		{"GET", "/rses?_=1700000000", "", "_"},
		{"GET", "/rules?_=1700000000", "", "_"},
		{"GET", "/accounts?_=1700000000", "", "_"},
		{"GET", "/dids/own/dids/search?_=1700000000", "", "_"},
		{"GET", "/files/own?_=1700000000", "", "_"},
		{"GET", "/rses", "{}", ""},
		{"GET", "/redirect/own/f?ip=192.0.2.1&fqdn=host", "", "fqdn, ip"},
		{"POST", "/rses/NEW", `{"_comment": "for the tests"}`, "_comment"},
		{"POST", "/rses/OTHER?consistency=local&dry_run=false", "", "consistency, dry_run"},
		{"POST", "/replicas/exists", `{"dids": [` + file + `]}`, "colour"},
		{"POST", "/accounts/ann/attr/k", `{"key": "k", "value": "v"}`, ""},
		{"DELETE", "/accounts/ann/attr/k", `{"key": "k", "value": "v"}`, "key, value"},
	} {
		got := ts.Do(c[0], c[1], c[2])
		require.Less(t, got.Code, 400, "%s: %s", c, got.Body)
		assert.Equal(t, c[3], got.Header().Get(edge.HeaderIgnored), c)
	}
}

// allowUnknownNames makes a server ignore unknown names, as Rucio does.
func (ts *testServer) allowUnknownNames() *testServer {
	ts.T.Helper()
	ts.Do("PUT", "/cluster/settings/"+kv.SettingAllowUnknownParameters, `{"value": "true"}`).Want(ts.T, 200, "")
	return ts
}

func TestSettingAllowsUnknownNames(t *testing.T) {
	const setting = "/cluster/settings/" + kv.SettingAllowUnknownParameters
	ts := newRoleServer(t).allowUnknownNames()

	got := ts.Do("POST", "/rses/NEW?a=1", `{"b": 1}`).Want(t, 201, "")
	assert.Equal(t, "a, b", got.Header().Get(edge.HeaderIgnored))
	assert.Equal(t, 400, ts.Do("POST", "/rses/OTHER?dry_run=true", "").Code, "a guard is never ignored")

	ts.Do("PUT", setting, `{"value": "yes"}`).Want(t, 400, "ValueError")
	ts.Do("DELETE", setting, "").Want(t, 200, "")
	ts.Do("POST", "/rses/OTHER?a=1", "").Want(t, 400, "ValueError")
}

func TestSettingAppliesToConfinedAccounts(t *testing.T) {
	ts := newRoleServer(t)
	ts.Do("POST", "/accounts/guest", `{"type": "CONFINED", "email": null}`).Want(t, 201, "")

	got := ts.Do("GET", "/scopes?colour=red", "", apitest.As("guest")).Want(t, 400, "ValueError")
	assert.Contains(t, got.Body.String(), "unknown parameter 'colour'")
	ts.allowUnknownNames().Do("GET", "/scopes?colour=red", "", apitest.As("guest")).Want(t, 200, "")
}

// The routes of the cluster run below the served level too, where the setting cannot be changed yet.
func TestUnknownNamesAreIgnoredBelowLevel20(t *testing.T) {
	ts := newRoleServer(t)
	kv.PutFeatureLevel(ts.Store.Tx, kv.Level19)

	got := ts.Do("PUT", "/cluster/settings/"+kv.SettingPauseDeletions+"?a=1", `{"value": "true", "b": 1}`).Want(t, 200, "")
	assert.Equal(t, "a, b", got.Header().Get(edge.HeaderIgnored))
	ts.Do("PUT", "/cluster/settings/"+kv.SettingAllowUnknownParameters, `{"value": "true"}`).Want(t, 400, "ValueError")
}

// A later client would get the same wrong list as any other, because the node ignores its condition.
func TestNoUserAgentMaySendUnknownNames(t *testing.T) {
	ts := newRoleServer(t)

	for _, agent := range []string{"dapple-sync/1.0", "dapple-go/99.0.0", "my-app/1.0 dapple-python/99.0.0", "dapple-go/" + version.Number} {
		header := apitest.Header("User-Agent", agent)
		assert.Equal(t, 400, ts.Do("GET", "/rses?colour=red", "", header).Code, agent)
		assert.Equal(t, 400, ts.Do("POST", "/replicas/list", `{"dids": [], "rse": "TAPE"}`, header).Code, agent)
	}
}

func TestGoClientNamesItsRelease(t *testing.T) {
	agents := make(chan string, 1)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { agents <- r.UserAgent() }))
	defer server.Close()

	api, err := client.New(client.Config{URLs: []string{server.URL}, Token: "as-root"})
	require.NoError(t, err)
	require.NoError(t, api.Call(t.Context(), http.MethodPost, []string{"rses", "NEW"}, nil, nil))

	require.Equal(t, "dapple-go/"+version.Number, <-agents)
}

func TestImportRefusesMisspeltSettings(t *testing.T) {
	const protocol = `"scheme": "davs", "hostname": "n", "port": 1, "impl": "x"`
	ts := newRoleServer(t)

	for document, want := range map[string]string{
		`{"rses": {"DISK": {"availability_wrte": false}}}`:                      "rses.DISK: an RSE has no setting 'availability_wrte': the nearest known name is 'availability_write'",
		`{"rses": {"DISK": {"keep_last_copies": true}}}`:                        "no setting 'keep_last_copies'",
		`{"rses": {"DISK": {"protocols": [{` + protocol + `, "prefx": "/"}]}}}`: "rses.DISK.protocols[0]: the key 'prefx' is unknown",
		`{"accounts": [{"account": "ann", "emails": "a@b.c"}]}`:                 "accounts[0]: the key 'emails' is unknown",

		`{"accounts": [{"account": "ann", "identities": [{"type": "USERPASS", "identity": "a", "pasword": "long enough"}]}]}`: "'password'",
	} {
		index := ts.Store.Index
		for _, target := range []string{"/import", "/import?dry_run=true"} {
			assert.Contains(t, ts.Do("POST", target, document).Want(t, 400, "InvalidObject").Body.String(), want)
		}
		assert.Equal(t, index, ts.Store.Index)
	}

	ts.Do("POST", "/import", ts.Do("GET", "/export?accounts=true", "").Want(t, 200, "").Body.String()).Want(t, 201, "")
	ts.Do("POST", "/import", `{"rses": {"DISK": {"_note": 1, "protocols": [{`+protocol+`, "prefix": "/", "colour": 1}]}}}`).Want(t, 201, "")

	got := ts.allowUnknownNames().Do("POST", "/import", `{"rses": {"DISK": {"availability_wrte": false}}}`).Want(t, 201, "")
	assert.Equal(t, "availability_wrte", got.Header().Get(edge.HeaderIgnored))
}
