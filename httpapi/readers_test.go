package httpapi

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newReaderServer returns the catalogue of the role tests with a reader, and the reader's token. The reader has every
// attribute, ownership and setting that would let another account do more.
func newReaderServer(t *testing.T) (*testServer, apitest.Option) {
	t.Helper()
	ts := newRoleServer(t)
	ts.Do("POST", "/accounts/portal", `{"type": "READER", "email": ""}`).Want(t, 201, "")
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "portal", Type: "USERPASS", Identity: "portal", PasswordHash: apitest.HashOfSecret()})
	for _, key := range []string{"admin", "sign-url"} {
		ts.Command(command.TypeSetAccountAttribute, &command.SetAccountAttribute{Account: "portal", Key: key, Value: "true"})
	}
	ts.Do("POST", "/accounts/portal/scopes/portal", "").Want(t, 201, "")
	ts.Do("POST", "/rses/DISK/attr/mover_accounts", `{"value": "portal"}`).Want(t, 201, "")
	for _, action := range []string{"export", "back_up", "operate", "revoke_tokens"} {
		ts.Do("PUT", "/cluster/settings/permission/"+action, `{"value": "admin"}`).Want(t, 200, "")
	}
	token := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("portal", "portal", "secret")).Want(t, 200, "").Header().Get(rucio.HeaderToken)
	ts.authenticateBy(ts.api.authService)
	return ts, apitest.Header(rucio.HeaderToken, token)
}

func TestReaderIsRefusedEveryWrite(t *testing.T) {
	ts, asReader := newReaderServer(t)
	before, writes := ts.Store.Index, 0
	parameter := regexp.MustCompile(`[:*]\w+`)
	for _, route := range ts.api.routes() {
		if route.Access != edge.NeedsToken || route.Method == http.MethodGet || strings.Contains(route.Path, "/api-keys/") {
			continue
		}
		writes++
		// The requests of the role rows would succeed for root. Those for the login concern another account.
		requests := slices.DeleteFunc(slices.Clone(roleRows), func(row roleRow) bool { return row.method != route.Method || row.path != route.Path })
		require.NotEmpty(t, requests, route.Path)
		if !strings.HasPrefix(route.Path, "/auth/") {
			requests = append(requests, roleRow{method: route.Method, target: parameter.ReplaceAllString(route.Path, "portal")})
		}
		for _, row := range requests {
			got := ts.Do(row.method, row.target, row.body, asReader)
			assert.Equal(t, "AccessDenied", got.Class(), "%s %s: %s", row.method, row.target, got.Body)
			assert.Contains(t, got.Body.String(), "is a reader", "%s %s", row.method, row.target)
			if strings.HasPrefix(route.Path, "/auth/") {
				before = ts.Store.Index // apply refuses these
			}
			require.Equal(t, before, ts.Store.Index, "%s %s has reached the log", row.method, row.target)
		}
	}
	require.Greater(t, writes, 80)
}

func TestReaderReadsTheCatalogueButNoSecrets(t *testing.T) {
	ts, asReader := newReaderServer(t)
	beyondAnyAccount := regexp.MustCompile(`^/dumps/|^/accounts/:account/usage|^/requests/transfer_limits`)
	reads := map[string]bool{}
	for _, route := range ts.api.routes() {
		reads[route.Method+" "+route.Path] = route.Reads()
	}
	for _, row := range roleRows {
		if !reads[row.method+" "+row.path] {
			continue
		}
		got := ts.Do(row.method, row.target, row.body, asReader)
		if row.may <= anyAccount || beyondAnyAccount.MatchString(row.path) {
			assert.NoError(t, row.check(role{rank: rootOnly}, got), "%s %s: %s", row.method, row.target, got.Body)
			assert.Empty(t, got.Header().Get("X-Dapple-Partial"), row.target)
		} else {
			assert.Equal(t, "AccessDenied", got.Class(), "%s %s", row.method, row.target)
		}
	}
}

func TestReaderManagesItsOwnLogin(t *testing.T) {
	ts, asReader := newReaderServer(t)
	ts.Store.Time = time.Now().UnixMicro()
	key := ts.Do("POST", "/accounts/portal/api-keys/web", `{"password": "secret"}`, asReader).Want(t, 201, "").Value(t).(map[string]any)["key"].(string)
	ts.Do("POST", "/dids/portal/new", `{"type": "DATASET"}`, apitest.Bearing(key)).Want(t, 401, "AccessDenied")
	ts.Do("DELETE", "/accounts/portal/api-keys/web", "", asReader).Want(t, 200, "")
	ts.Do("DELETE", "/accounts/ann/api-keys/ci", "", asReader).Want(t, 401, "AccessDenied")
	ts.Do("POST", "/accounts/ann/api-keys/web", `{"password": "secret"}`, asReader).Want(t, 401, "AccessDenied")
	ts.Do("PUT", "/auth/password", `{"current": "secret", "password": "another long one"}`, asReader).Want(t, 200, "")
	token := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("portal", "portal", "another long one")).Want(t, 200, "").Header().Get(rucio.HeaderToken)
	ts.Do("POST", "/auth/revoke", `{"account": "portal"}`, apitest.Header(rucio.HeaderToken, token)).Want(t, 200, "")
}

// A node that lags may decide that an account is no reader, so that decision must stay true.
func TestNoAccountBecomesAReader(t *testing.T) {
	ts := newRoleServer(t)
	for _, name := range []string{"root", "joe"} {
		got := ts.Do("PUT", "/accounts/"+name, `{"account_type": "READER"}`)
		require.Equal(t, 400, got.Code, got.Body)
	}
}
