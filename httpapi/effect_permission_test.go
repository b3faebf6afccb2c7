package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// newEffectServer is newRoleServer with the scope joes, in which joe has a container with ann's dataset, and an archive.
func newEffectServer(t *testing.T, settings ...string) *testServer {
	t.Helper()
	ts := newRoleServer(t)
	ts.Do("POST", "/accounts/joe/scopes/joes", "").Want(t, 201, "")
	ts.Do("POST", "/accountlimits/local/joe/CERN_SCRATCHDISK", `{"bytes": -1}`).Want(t, 201, "")
	ts.Do("POST", "/dids/joes/box", `{"type": "CONTAINER", "dids": [{"scope": "own", "name": "set"}]}`, apitest.As("joe")).Want(t, 201, "")
	ts.Do("POST", "/replicas", `{"rse": "CERN_SCRATCHDISK", "files": [{"scope": "joes", "name": "a.zip", "bytes": 1}]}`, apitest.As("joe")).Want(t, 201, "")
	for i := 0; i < len(settings); i += 2 {
		ts.Do("PUT", "/cluster/settings/permission/"+settings[i], `{"value": "`+settings[i+1]+`"}`).Want(t, 200, "")
	}
	return ts
}

// Each request succeeds below level 10, as old logs need it, and for an admin.
func TestRequestsNeedThePermissionForTheirEffects(t *testing.T) {
	const subscription = `{"options": {"filter": {}, "replication_rules": [{"copies": 1, "rse_expression": "DISK", "activity": "Express", "account": "root"}],` +
		` "comments": "", "lifetime": null, "retroactive": false}}`
	for name, c := range map[string]struct {
		settings                      []string
		account, method, target, body string
	}{
		"recursive metadata": {nil, "joe", "POST", "/dids/joes/box/meta/datatype", `{"value": "AOD", "recursive": true}`},
		"archive":            {nil, "joe", "POST", "/dids/joes/a.zip/dids", `{"dids": [{"scope": "own", "name": "g", "bytes": 1}]}`},
		"owner of a dataset": {nil, "joe", "POST", "/dids", `[{"scope": "joes", "name": "new", "type": "DATASET", "account": "ann"}]`},
		"parent of a path":   {nil, "joe", "POST", "/dirac/addfiles", `{"lfns": [{"lfn": "/own/joes/d/f", "rse": "CERN_SCRATCHDISK", "bytes": 1}]}`},
		"move to an account": {
			[]string{"policy", "belleii"}, "ann", "POST", "/rules/" + roleRule + "/move", `{"rse_expression": "CERN_SCRATCHDISK", "override": {"account": "joe", "copies": 1}}`,
		},
		"move and lock": {
			[]string{"move_rule", "admin or self"}, "ann", "POST", "/rules/" + roleRule + "/move", `{"rse_expression": "DISK", "override": {"locked": true, "copies": 1}}`,
		},
		"gift of a rule": {[]string{"policy", "belleii"}, "ann", "PUT", "/rules/" + roleRule, `{"options": {"account": "joe"}}`},
		"user name of another": {
			[]string{"add_account_identity", "admin or self"}, "joe", "POST", "/accounts/joe/identities", `{"identity": "anns", "authtype": "USERPASS", "email": ""}`,
		},
		"certificate of another": {
			[]string{"add_account_identity", "admin or self"}, "joe", "POST", "/accounts/joe/identities", `{"identity": "/CN=ann", "authtype": "X509", "email": ""}`,
		},
		"default without a proof": {
			[]string{"add_account_identity", "admin or self"}, "joe", "POST", "/accounts/joe/identities", `{"identity": "/CN=x", "authtype": "X509", "email": "", "default": true}`,
		},
		"subscription of another":  {[]string{"add_subscription", "anyone"}, "joe", "POST", "/subscriptions/ann/more", roleSubscription},
		"subscription for another": {[]string{"add_subscription", "anyone"}, "joe", "POST", "/subscriptions/joe/more", subscription},
	} {
		t.Run(name, func(t *testing.T) {
			ts := newEffectServer(t, c.settings...)
			ts.Do("POST", "/dids/own/%2Fown", `{"type": "CONTAINER"}`).Want(t, 201, "")
			ts.Do("POST", "/accountlimits/local/adm/CERN_SCRATCHDISK", `{"bytes": -1}`).Want(t, 201, "")
			base := ts.Store.Tx.Clone()
			ts.Do(c.method, c.target, c.body, apitest.As(c.account)).Want(t, 401, "AccessDenied")
			got := ts.Do(c.method, c.target, c.body, apitest.As("adm"))
			require.Less(t, got.Code, 300, got.Body)
			ts.Store.Tx = base
			kv.PutFeatureLevel(base, kv.Level9)
			got = ts.Do(c.method, c.target, c.body, apitest.As(c.account))
			require.Less(t, got.Code, 300, got.Body)
		})
	}
}

func TestOrdinaryAccountsKeepWhatTheyMayDo(t *testing.T) {
	ts, joe := newEffectServer(t, "add_account_identity", "self", "move_rule", "self"), apitest.As("joe")
	for _, step := range [][2]string{
		{"/dids/joes/set", `{"type": "DATASET", "dids": [{"scope": "own", "name": "g"}]}`},
		{"/dids/joes/set/meta/lifetime", `{"value": 1000, "recursive": true}`}, // which children do not inherit
		{"/dids/joes/a.zip/dids", `{"dids": [{"scope": "joes", "name": "packed", "bytes": 1}]}`},
		{"/rules", `{"dids": [{"scope": "own", "name": "g"}], "account": "joe", "copies": 1, "rse_expression": "CERN_SCRATCHDISK"}`},
		{"/dirac/addfiles", `{"lfns": [{"lfn": "/joes/joes/d/f", "rse": "CERN_SCRATCHDISK", "bytes": 1}]}`},
		{"/accounts/joe/identities", `{"identity": "/CN=new", "authtype": "X509", "email": ""}`},
		{"/accounts/joe/identities", `{"identity": "anns", "authtype": "USERPASS", "email": "", "password": "secret", "default": true}`},
	} {
		ts.Do("POST", step[0], step[1], joe).Want(t, 201, "")
	}
	ts.Do("PUT", "/identities/joe/x509", "", joe, apitest.Header("X-Ssl-Client-Verify", "SUCCESS"), apitest.Header("X-Ssl-Client-S-Dn", "/CN=ann"),
		apitest.Header("X-Rucio-Email", "a@b.c")).Want(t, 201, "")
	ts.Do("POST", "/rules/"+roleRule+"/move", `{"rse_expression": "DISK", "override": {"copies": 1}}`, apitest.As("ann")).Want(t, 201, "")
}

func TestGrantingAUserNameCountsWrongPasswords(t *testing.T) {
	ts := newTestServer(t, func(c *Config) { c.Auth.LoginFailures = 2 })
	ts.Found()
	kv.PutFeatureLevel(ts.Store.Tx, kv.NewestFeatureLevel)
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	ts.Do("PUT", "/cluster/settings/permission/policy", `{"value": "cms"}`).Want(t, 200, "")
	guess := func(password string) int {
		body := `{"identity": "ddmlab", "authtype": "USERPASS", "email": "", "password": "` + password + `"}`
		return ts.Do("POST", "/accounts/eve/identities", body, apitest.As("eve")).Code
	}
	require.Equal(t, []int{409, 409, 429}, []int{guess("one"), guess("two"), guess("secret")})
}

func TestImportRefusesAUserNameThatAnAccountChose(t *testing.T) {
	const (
		login    = `"identities": [{"type": "userpass", "identity": "anns", "email": ""}]`
		imported = `{"account": "new", ` + login + `}`
	)
	ts := newEffectServer(t, "policy", "cms")
	got := ts.Do("POST", "/import", `{"accounts": [`+imported+`]}`)
	require.Contains(t, got.Body.String(), "exists for the account ann")
	ts.Do("GET", "/accounts/new", "").Want(t, 404, "AccountNotFound")
	ts.Do("POST", "/import", `{"accounts": [`+imported+`, {"account": "ann", `+login+`}]}`).Want(t, 201, "")
	newEffectServer(t).Do("POST", "/import", `{"accounts": [`+imported+`]}`).Want(t, 201, "")
}

func TestReportsKeepTheUsageOfOthers(t *testing.T) {
	ts := newEffectServer(t)
	for _, target := range []string{"/reports/usage?account=ann", "/reports/growth?account=ann"} {
		ts.Do("GET", target, "", apitest.As("joe")).Want(t, 401, "AccessDenied")
		ts.Do("GET", target, "", apitest.As("ann")).Want(t, 200, "")
	}
	own := ts.Do("GET", "/reports/usage?account=joe", "", apitest.As("joe")).Want(t, 200, "").Lines(t)
	require.Equal(t, own, ts.Do("GET", "/reports/usage", "", apitest.As("joe")).Want(t, 200, "").Lines(t))
	require.Greater(t, len(ts.Do("GET", "/reports/usage", "", apitest.As("adm")).Lines(t)), len(own))
}

func TestFeedKeepsThePathsOfQuarantinedFiles(t *testing.T) {
	ts := newEffectServer(t)
	ts.Do("POST", "/replicas/quarantine", `{"rse": "DISK", "replicas": [{"path": "/p/dark"}]}`).Want(t, 200, "")
	const feed = "/changes?since=0&follow=false&kind=quarantine"
	require.Contains(t, ts.Do("GET", feed, "", apitest.As("adm")).Body.String(), "/p/dark")
	events := ts.Do("GET", feed, "", apitest.As("joe")).Body.String()
	require.Contains(t, events, "quarantine.added")
	require.NotContains(t, events, "/p/dark")
}

func TestBackupGivesNoAccountMoreThanItHas(t *testing.T) {
	for _, c := range []struct {
		settings []string
		account  string
		status   int
	}{
		{nil, "adm", 200},
		{[]string{"policy", "cms"}, "adm", 401},
		{[]string{"policy", "cms", "back_up", "admin"}, "adm", 200},
		{[]string{"operate", "anyone"}, "joe", 401},
	} {
		require.Equal(t, c.status, newEffectServer(t, c.settings...).Do("GET", "/cluster/backup", "", apitest.As(c.account)).Code, c)
	}
}

func TestUserNameThatAnAccountChoseNeedsItsPassword(t *testing.T) {
	const name = `"authtype": "USERPASS", "email": "", "identity": "chosen"`
	const login = `"identities": [{"type": "userpass", "identity": "chosen", "email": ""}]`
	ts := newEffectServer(t, "policy", "cms")
	ts.Do("POST", "/accounts/joe/identities", `{`+name+`, "password": "what joe knows"}`, apitest.As("joe")).Want(t, 201, "")
	ts.Do("PUT", "/cluster/settings/permission/policy", `{"value": "generic"}`).Want(t, 200, "")
	require.Contains(t, ts.Do("POST", "/accounts/ann/identities", `{`+name+`}`).Body.String(), "chosen by an account")
	require.Contains(t, ts.Do("POST", "/import", `{"accounts": [{"account": "new", `+login+`}]}`).Body.String(), "exists for the account joe")

	ts.Do("POST", "/import", `{"accounts": [{"account": "new", `+login+`}, {"account": "joe", `+login+`}]}`).Want(t, 201, "")
	ts.Do("POST", "/accounts/ann/identities", `{`+name+`, "password": "what joe knows"}`).Want(t, 201, "")
	ts.Do("POST", "/accounts/joe/identities", `{"authtype": "USERPASS", "email": "", "identity": "anns"}`).Want(t, 201, "")
}
