package httpapi

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// roleSet is a set of roles; a larger one is part of those before it.
type roleSet int

// role is a kind of client with its permissions.
type role struct {
	name    string
	account string // whose token is shown
	// rank is the smallest set that has the role; everybody for a token that is refused everywhere.
	rank roleSet
	// token changes the account's token.
	token func(token string) string
}

func sameToken(token string) string { return token }

// roles are those who ask. The last five have tokens that stand.
var roles = []role{
	{"no token", "root", everybody, func(string) string { return "" }},
	{"no token but text", "root", everybody, func(string) string { return "root" }},
	{"forged token", "ann", everybody, func(token string) string { return forged(token, "ann", "root") }},
	{"expired token", "late", everybody, sameToken},
	{"revoked token", "out", everybody, sameToken},
	{"suspended account", "idle", everybody, sameToken},
	{"deleted account", "gone", everybody, sameToken},
	{"plain account", "joe", anyAccount, sameToken},
	{"application of another scope", "app", anyAccount, sameToken},
	{"owner", "ann", scopeOwners, sameToken},
	{"admin", "adm", adminsOnly, sameToken},
	{"root", "root", rootOnly, sameToken},
}

// forged returns a token with another account under the old signature.
func forged(token, from, to string) string {
	parts := strings.Split(token, ".")
	claims, err := base64.RawURLEncoding.DecodeString(parts[1])
	if err != nil {
		panic(err)
	}
	parts[1] = base64.RawURLEncoding.EncodeToString([]byte(strings.Replace(string(claims), `"`+from+`"`, `"`+to+`"`, 1)))
	return strings.Join(parts, ".")
}

// statusOf holds the expected status of a request that passes the role check, for routes where that
// status is not 2xx.
var statusOf = map[string]int{
	"GET /auth/userpass": 401, "GET /auth/x509": 401, "GET /auth/x509/webui": 401, "GET /auth/x509_proxy": 401, // without credentials
	"GET /auth/oidc": 401, "GET /auth/oidc_redirect": 401, "GET /auth/oidc_code": 401, // without an issuer
	"GET /replicas/:scope":                    400, // a name is missing
	"POST /dids/resurrect":                    404, // nothing has ended
	"GET /dids/:guid/guid":                    404, // no file has it
	"GET /dids/new":                           404, // as Rucio answers it
	"GET /rules/:rule/history":                400, // likewise
	"GET /requests/history/:scope/*name/:rse": 404, // no mover has tried
	"GET /credentials/signurl":                409, // the node has no keys
	"POST /accounts/:account/api-keys/:key":   401, // ann has logged in with a certificate, and not even root makes her a key
	// No protocol has such a host, or port 0.
	"PUT /rses/:rse/protocols/:scheme": 404, "PUT /rses/:rse/protocols/:scheme/:hostname": 404,
}

// newRoleServer has what the rows name, and every command.
func newRoleServer(t *testing.T) *testServer {
	t.Helper()
	ts := newTestServer(t, behindAProxy, func(c *Config) { c.Auth.LoginFailures = 1000 })
	ts.Command(command.TypeGenesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: apitest.HashOfSecret(), KeyId: "k1", KeySeed: make([]byte, 32),
	})
	ts.Command(command.TypeRotateSigningKey, &command.RotateSigningKey{Id: "k0", Seed: []byte("00000000000000000000000000000001")})
	ts.Command(command.TypeRotateSigningKey, &command.RotateSigningKey{Id: "k2", Seed: []byte("00000000000000000000000000000002")})
	ts.cluster.digests.Store(uint64(7), "digest")
	for _, name := range []string{"joe", "app", "ann", "adm", "late", "out", "idle", "gone"} {
		ts.Command(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
		ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: name, Type: "X509", Identity: "/CN=" + name})
	}
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "ann", Type: "USERPASS", Identity: "anns", PasswordHash: apitest.HashOfSecret()})
	ts.CommandAs("ann", command.TypeAddAPIKey, &command.AddAPIKey{Name: "ci", Digest: make([]byte, 32), Lifetime: 60, Identity: "anns", PasswordHash: apitest.HashOfSecret()})
	ts.Command(command.TypeSetAccountAttribute, &command.SetAccountAttribute{Account: "adm", Key: "admin", Value: "true"})
	for _, step := range [][2]string{
		{"/accounts/ann/scopes/own", ""},
		{"/accounts/root/scopes/mock", ""},
		{"/rses/DISK", "{}"},
		{"/rses/EMPTY", "{}"},
		{"/rses/CERN_SCRATCHDISK", "{}"},
		{"/rses/DISK/attr/site", `{"value": "X"}`},
		{"/rses/CERN_SCRATCHDISK/attr/ANY", `{"value": "true"}`},
		{"/accounts/app/path_scopes/app", ""},
		{"/rses/DISK/attr/application_accounts", `{"value": "app"}`},
		{"/rses/CERN_SCRATCHDISK/attr/application_accounts", `{"value": "app"}`},
		{"/rses/DISK/protocols/davs", roleProtocol},
		{"/rses/DISK/distances/EMPTY", `{"distance": 3}`},
		{"/replicas", `{"rse": "DISK", "files": [{"scope": "own", "name": "f", "bytes": 1}, {"scope": "own", "name": "g", "bytes": 1}, {"scope": "own", "name": "kept", "bytes": 1}, {"scope": "own", "name": "asked", "bytes": 1}]}`},
		{"/replicas", `{"rse": "CERN_SCRATCHDISK", "files": [{"scope": "own", "name": "kept", "bytes": 1}]}`},
		{"/dids/own/set", `{"type": "DATASET", "dids": [{"scope": "own", "name": "f"}], "meta": {"own": "x"}}`},
		{"/dids/own/closed", `{"type": "DATASET"}`},
		{"/config", `{"own": {"option": 1}, "kept": {"option": 1}}`},
	} {
		ts.Do("POST", step[0], step[1]).Want(t, 201, "")
	}
	ts.Do("PUT", "/dids/own/closed/status", `{"open": false}`).Want(t, 200, "")
	ts.Command(command.TypeQuarantine, &command.Quarantine{Rse: "DISK", Files: []*command.Quarantine_File{{Path: "/dark"}}})
	ts.Do("PUT", "/rses/DISK/limits", `{"name": "Max", "value": 1}`).Want(t, 200, "")
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "ann", Rse: "DISK", Bytes: -1})
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "ann", Rse: "CERN_SCRATCHDISK", Bytes: -1})
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "CERN_SCRATCHDISK", Bytes: -1})
	ts.Do("POST", "/replicas", `{"rse": "DISK", "files": [{"scope": "own", "name": "uploading", "bytes": 1, "state": "C"}]}`, apitest.As("ann")).Want(t, 201, "")
	id, err := hex.DecodeString(roleRule)
	require.NoError(t, err)
	ts.Command(command.TypeAddRules, &command.AddRules{
		Ids: id, Dids: []*command.DIDName{{Scope: "own", Name: "kept"}},
		Options: &command.RuleOptions{Account: "ann", Copies: 2, RseExpression: "DISK|CERN_SCRATCHDISK"},
	})
	ts.Command(command.TypeAddRules, &command.AddRules{
		Ids: make([]byte, len(id)), Dids: []*command.DIDName{{Scope: "own", Name: "asked"}},
		Options: &command.RuleOptions{Account: "ann", Copies: 1, RseExpression: "CERN_SCRATCHDISK"},
	})
	filter := `{"scope": ["nothing"]}`
	ts.Command(command.TypeAddSubscription, &command.AddSubscription{
		Account: "ann", Name: "all", Id: id, Options: &command.SubscriptionOptions{Filter: &filter},
	})
	return ts
}

// roleSubscription is the body of a new subscription.
const roleSubscription = `{"options": {"filter": {}, "replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Express"}], "comments": "", "lifetime": null, "retroactive": false}}`

// roleRule is the id of a rule of ann.
const roleRule = "00112233445566778899aabbccddeeff"

// behindAProxy takes the word of the address that test requests come from.
func behindAProxy(c *Config) {
	c.CertificateProxies = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
}

// lateServer gives tokens of the same cluster that have expired.
func lateServer(t *testing.T) *testServer {
	t.Helper()
	ts := newAuthServer(t, behindAProxy, func(c *Config) { c.Auth.TokenLifetime = 1 })
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "late", Type: "USER"})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "late", Type: "X509", Identity: "/CN=late"})
	return ts
}

// roleTokens gives every role its token. It then revokes the tokens of one account, suspends one and deletes one.
func (ts *testServer) roleTokens(t *testing.T) map[string]string {
	t.Helper()
	tokens := map[string]string{}
	for _, r := range roles {
		from := ts
		if r.account == "late" {
			from = lateServer(t)
		}
		login := []apitest.Option{apitest.Header("X-Ssl-Client-Verify", "SUCCESS"), apitest.Header("X-Ssl-Client-S-Dn", "/CN="+r.account)}
		path := "/auth/x509"
		if r.account == "root" {
			path, login = "/auth/userpass", []apitest.Option{apitest.Credentials("root", "ddmlab", "secret")}
		}
		tokens[r.name] = r.token(from.Do("GET", path, "", login...).Want(t, 200, "").Header().Get(rucio.HeaderToken))
	}
	suspended := "SUSPENDED"
	ts.Command(command.TypeRevokeAccountTokens, &command.RevokeAccountTokens{Account: "out", Before: math.MaxInt64})
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "idle", Status: &suspended})
	ts.Command(command.TypeDeleteAccount, &command.DeleteAccount{Name: "gone"})
	return tokens
}

// TestRoles makes the request of every row in every role, each in the same catalogue, and requires
// that the row's roles and no others get what they ask for.
func TestRoles(t *testing.T) {
	ts := newRoleServer(t)
	tokens := ts.roleTokens(t)
	ts.authenticateBy(ts.api.authService)
	base := ts.Store.Tx
	for _, row := range roleRows {
		for _, r := range roles {
			ts.Store.Tx = base.Clone()
			ts.Store.Advance(ts.Store.Index + 1)
			got := ts.Do(row.method, row.target, row.body, apitest.Header(rucio.HeaderToken, tokens[r.name]), identityHeaders(row))
			assert.NoError(t, row.check(r, got), "%s %s as %s: %s", row.method, row.target, r.name, got.Body)
		}
	}
}

// permissionRows are requests that a setting of permissions lets others make.
var permissionRows = []struct {
	setting, value string
	row            roleRow
}{
	{"permission/add_did", "root", roleRow{"POST", "/dids/:scope/*name", "/dids/own/new", `{"type": "DATASET"}`, rootOnly, "root"}},
	{"permission/del_rule", "admin or self", roleRow{"DELETE", "/rules/:rule", "/rules/" + roleRule, "{}", scopeOwners, "whose rule it is"}},
	{"permission/policy", "cms", roleRow{"DELETE", "/rules/:rule", "/rules/" + roleRule, "{}", scopeOwners, "whose rule it is"}},
	{"permission/policy", "belleii", roleRow{"PUT", "/rules/:rule", "/rules/" + roleRule, `{"options": {"priority": 4}}`, scopeOwners, "whose rule it is"}},
	{"permission/policy", "atlas", roleRow{"PUT", "/rules/:rule", "/rules/" + roleRule, `{"options": {"comment": "x"}}`, scopeOwners, "whose rule it is"}},
	{"permission/policy", "atlas", roleRow{"PUT", "/rules/:rule", "/rules/" + roleRule, `{"options": {"priority": 4}}`, adminsOnly, "reserved"}},
	{"permission/policy", "atlas", roleRow{"PUT", "/dids/:scope/*name/status", "/dids/own/closed/status", `{"open": true}`, adminsOnly, "reserved"}},
	{"permission/add_rse", "anyone", roleRow{"POST", "/rses/:rse", "/rses/NEW", "{}", anyAccount, "anyone"}},
	{"permission/add_replicas", "admin or rse:site=X", roleRow{
		"POST", "/replicas", "/replicas", `{"rse": "DISK", "files": [{"scope": "mock", "name": "n", "bytes": 1}]}`, anyAccount, "the RSE's attribute",
	}},
	{"permission/add_replicas", "admin or rse:site=Y", roleRow{
		"POST", "/replicas", "/replicas", `{"rse": "DISK", "files": [{"scope": "mock", "name": "n", "bytes": 1}]}`, adminsOnly, "the RSE's attribute",
	}},
	{"permission/declare_bad_file_replicas", "admin or rse:D* and attribute:admin", roleRow{
		"POST", "/replicas/bad", "/replicas/bad", `{"replicas": [{"scope": "own", "name": "f", "rse": "DISK"}], "reason": "x"}`, adminsOnly, "admins",
	}},
}

// TestRolesBySetting does the same with other permissions than the default.
func TestRolesBySetting(t *testing.T) {
	ts := newRoleServer(t)
	tokens := ts.roleTokens(t)
	ts.authenticateBy(ts.api.authService)
	base := ts.Store.Tx
	for _, c := range permissionRows {
		for _, r := range roles {
			ts.Store.Tx = base.Clone()
			ts.Store.Advance(ts.Store.Index + 1)
			ts.Do("PUT", "/cluster/settings/"+c.setting, `{"value": "`+c.value+`"}`, apitest.Header(rucio.HeaderToken, tokens["root"])).Want(t, 200, "")
			got := ts.Do(c.row.method, c.row.target, c.row.body, apitest.Header(rucio.HeaderToken, tokens[r.name]))
			assert.NoError(t, c.row.check(r, got), "%s=%s: %s %s as %s: %s", c.setting, c.value, c.row.method, c.row.target, r.name, got.Body)
		}
	}
}

// identityHeaders names the identity that PUT /identities/:account/userpass or x509 is about.
func identityHeaders(row roleRow) apitest.Option {
	return func(r *http.Request) {
		if row.method == http.MethodPut && row.path == "/identities/:account/x509" {
			r.Header.Set("X-Ssl-Client-Verify", "SUCCESS")
			r.Header.Set("X-Ssl-Client-S-Dn", "/CN=newcomer")
			r.Header.Set("X-Rucio-Email", "a@b.c")
		}
		if row.method == http.MethodPut && row.path == "/identities/:account/userpass" {
			r.Header.Set("X-Rucio-Username", "newcomer")
			r.Header.Set("X-Rucio-Password", "long enough")
			r.Header.Set("X-Rucio-Email", "a@b.c")
		}
	}
}

// explained matches a refusal that names the permission.
var explained = regexp.MustCompile(`The action \w+ needs '.+'. See .dapple account may |The condition is '.+'`)

// check compares an answer with what the row says of the role.
func (row roleRow) check(r role, got apitest.Answer) error {
	class, want := "", row.wantedStatus()
	switch {
	case row.may != everybody && r.rank == everybody:
		class, want = "CannotAuthenticate", 401
	case r.account == "app" && strings.HasPrefix(row.path, "/dumps/"):
		if got.Body.Len() > 0 {
			return errors.New("an application's dump has only its own files")
		}
	case r.rank < row.may:
		class, want = "AccessDenied", 401
	case want/100 == 2 && (got.Code/100 == 2 || got.Code == http.StatusSeeOther):
		return nil
	case want == got.Code:
		return nil
	}
	if got.Code != want || got.Class() != class {
		return fmt.Errorf("got %d %s, the table wants %d %s (%s)", got.Code, got.Class(), want, class, row.policy)
	}
	if class == "AccessDenied" && !explained.MatchString(got.Body.String()) {
		return errors.New("the refusal does not say what is missing")
	}
	return nil
}

func (row roleRow) wantedStatus() int {
	if status, ok := statusOf[row.method+" "+row.path]; ok {
		return status
	}
	return 200
}

// TestRolesHaveEveryRoute compares the rows with the table of routes, both ways.
func TestRolesHaveEveryRoute(t *testing.T) {
	ts := newTestServer(t)
	rows := map[string]roleSet{}
	for _, row := range roleRows {
		name := row.method + " " + row.path
		if before, found := rows[name]; !found || row.may < before {
			rows[name] = row.may
		}
		require.NotEmpty(t, row.policy, "%s: say in policy where the rule is from", name)
	}
	for _, r := range ts.api.routes() {
		if r.Access == edge.NotServed {
			continue
		}
		name := r.Method + " " + r.Path
		may, found := rows[name]
		require.True(t, found, "%s is in the table of routes and not in roleRows (role_rows_test.go): add a row with a request that "+
			"succeeds in the catalogue of newRoleServer, who may make it, and where the rule is from", name)
		require.Equal(t, r.Access == edge.AccessPublic, may == everybody, "%s: whether it needs a token", name)
		delete(rows, name)
	}
	require.Empty(t, rows, "in roleRows (role_rows_test.go) and not served: take them out")
}

// Routes of Rucio that Dapple does not serve give all clients the same answer, with no further
// information.
func TestUnservedRoutesHaveNoRoles(t *testing.T) {
	ts := newTestServer(t)
	variable := strings.NewReplacer(":", "x", "*", "x")
	for _, r := range ts.api.routes() {
		if r.Access == edge.NotServed {
			ts.Do(r.Method, variable.Replace(r.Path), "", apitest.Header(rucio.HeaderToken, "")).Want(t, 404, "UnsupportedOperation")
		}
	}
}
