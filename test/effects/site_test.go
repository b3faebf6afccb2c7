package effects

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// loginFailures is how many wrong passwords the node allows in a row.
const loginFailures = 3

// patience bounds the wait for work of the leader.
const patience = 2 * time.Minute

// site is a node with the victims ann and root, and the hostile account eve.
type site struct {
	t *testing.T
	*scenario
	url    string
	client *http.Client
	tokens map[string]string
	// rules are the ids of the victims' rules, and subscription is the id of root's subscription.
	rules        []any
	subscription string
	// replicas are those of ann, as of a revision of the change feed.
	replicas map[string]any
	revision int64
}

// request is an HTTP request without its token.
type request struct {
	method, target, body string
	header               map[string]string
}

func (r request) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", r.method, r.target, r.body))
}

type response struct {
	status int
	header http.Header
	body   string
}

func (r response) accepted() bool { return r.status < 300 }

func newSite(t *testing.T, s *scenario) *site {
	cluster := testcluster.Start(t, 1, func(c *node.Config) {
		c.CertificateProxies = []string{"127.0.0.0/8"}
		c.Logins.LoginFailures = loginFailures
		c.Logins.LoginInterval = time.Hour
	})
	x := &site{t: t, scenario: s, url: cluster.URLs()[0], tokens: map[string]string{}, replicas: map[string]any{}}
	x.client = &http.Client{
		Transport: &http.Transport{DisableCompression: true}, Timeout: patience,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // they lead to storages that do not exist
	}
	t.Cleanup(x.client.CloseIdleConnections)
	x.logIn("root", "/auth/userpass", map[string]string{"X-Rucio-Username": testcluster.User, "X-Rucio-Password": testcluster.Password})
	x.addSites()
	x.addVictims()
	for key, value := range s.settings {
		x.must("root", "PUT", "/cluster/settings/permission/"+key, `{"value": %q}`, value)
	}
	return x
}

func (x *site) send(account string, r request) response {
	sent, err := http.NewRequestWithContext(x.t.Context(), r.method, x.url+r.target, strings.NewReader(r.body))
	require.NoError(x.t, err)
	sent.Header.Set("X-Rucio-Auth-Token", x.tokens[account])
	for key, value := range r.header {
		sent.Header.Set(key, value)
	}
	got, err := x.client.Do(sent)
	require.NoError(x.t, err, r)
	defer got.Body.Close()
	body, err := io.ReadAll(got.Body)
	require.NoError(x.t, err, r)
	return response{got.StatusCode, got.Header, string(body)}
}

// must sends a request that the node must accept, and returns the body of the response.
func (x *site) must(account, method, target, body string, args ...any) string {
	x.t.Helper()
	r := request{method: method, target: target, body: fmt.Sprintf(body, args...)}
	got := x.send(account, r)
	require.True(x.t, got.accepted(), "%s as %s: %d %s", r, account, got.status, got.body)
	return got.body
}

func (x *site) logIn(account, path string, header map[string]string) {
	header["X-Rucio-Account"] = account
	got := x.send("", request{method: "GET", target: path, header: header})
	require.True(x.t, got.accepted(), got.body)
	x.tokens[account] = got.header.Get("X-Rucio-Auth-Token")
}

func (x *site) logInByCertificate(account string) {
	x.logIn(account, "/auth/x509", map[string]string{"X-Ssl-Client-Verify": "SUCCESS", "X-Ssl-Client-S-Dn": "/CN=" + account})
}

func (x *site) rses() []string { return []string{"NORTH", "SOUTH", "FAR", "PATHS", x.scratch} }

// addSites adds the RSEs and the accounts. eve has no quota at FAR.
func (x *site) addSites() {
	for _, account := range []string{"ann", "eve"} {
		x.must("root", "POST", "/accounts/"+account, `{"type": "USER", "email": "%s@example.org"}`, account)
		x.must("root", "POST", "/accounts/"+account+"/identities", `{"identity": "/CN=%s", "authtype": "X509", "email": ""}`, account)
		x.must("root", "POST", "/accounts/"+account+"/scopes/user."+account, "")
		x.logInByCertificate(account)
	}
	x.must("root", "POST", "/accounts/ann/attr/group", `{"value": "physics"}`)
	for _, name := range x.rses() {
		x.must("root", "POST", "/rses/"+name, `{"deterministic": %t}`, name != "PATHS")
		x.must("root", "POST", "/rses/"+name+"/protocols/davs",
			`{"hostname": "storage.example", "port": 443, "prefix": "/%s", "impl": "x", "domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`, name)
		for _, account := range []string{"root", "ann", "eve"} {
			if account != "eve" || name != "FAR" {
				x.must("root", "POST", "/accountlimits/local/"+account+"/"+name, `{"bytes": 1000000}`)
			}
		}
	}
	x.must("root", "POST", "/rses/"+x.scratch+"/attr/type", `{"value": "SCRATCHDISK"}`)
	x.must("root", "POST", "/rses/"+x.scratch+"/attr/ANY", `{"value": "true"}`)
	x.must("root", "POST", "/rses/SOUTH/distances/NORTH", `{"distance": 1}`)
	if x.application {
		for _, name := range x.rses() {
			x.must("root", "POST", "/rses/"+name+"/attr/application_accounts", `{"value": "eve"}`)
		}
		x.must("root", "POST", "/rses/PATHS/attr/application_folder.eve", `{"value": "/eve"}`)
	}
	if x.moverOf != "" {
		x.must("root", "POST", "/rses/"+x.moverOf+"/attr/mover_accounts", `{"value": "eve"}`)
	}
}

// All files have this size and checksum, so that every request about one of them is consistent.
const (
	fileBytes   = 10
	fileAdler32 = "0cc737eb"
	victimPFN   = "davs://storage.example:443/PATHS/placed"
)

func (x *site) addFile(account, rse, scope, name, more string) {
	x.must(account, "POST", "/replicas", `{"rse": %q, "files": [{"scope": %q, "name": %q, "bytes": %d, "adler32": %q%s}]}`,
		rse, scope, name, fileBytes, fileAdler32, more)
}

func (x *site) addRule(account, holder, scope, name, rse, more string) string {
	var ids []string
	body := x.must(account, "POST", "/rules", `{"dids": [{"scope": %q, "name": %q}], "account": %q, "copies": 1, "rse_expression": %q%s}`,
		scope, name, holder, rse, more)
	require.NoError(x.t, json.Unmarshal([]byte(body), &ids))
	return ids[0]
}

// addVictims gives ann and root records of every kind, in the states in which they are easiest to harm.
func (x *site) addVictims() {
	for _, name := range []string{"locked", "old", "north", "own.zip"} {
		x.addFile("ann", "SOUTH", "user.ann", name, `, "meta": {"datatype": "RAW"}`)
	}
	x.addFile("root", "SOUTH", "user.ann", "loose", `, "meta": {"datatype": "RAW"}`) // as after an import: no rule, no tombstone
	x.addFile("ann", "SOUTH", "user.ann", "uploading", `, "state": "C"`)
	x.addFile("root", "PATHS", "user.ann", "placed", fmt.Sprintf(`, "pfn": %q`, victimPFN))
	x.addFile("root", "FAR", "user.ann", "old", "")
	x.addFile("root", "NORTH", "user.ann", "north", "")
	x.must("root", "POST", "/replicas/tombstone", `{"replicas": [{"scope": "user.ann", "name": "old", "rse": "SOUTH"}]}`)
	x.must("ann", "POST", "/dids/user.ann/set", `{"type": "DATASET", "meta": {"datatype": "RAW", "note": "x"}, "dids": [{"scope": "user.ann", "name": "locked"}]}`)
	x.must("ann", "POST", "/dids/user.ann/box", `{"type": "CONTAINER", "dids": [{"scope": "user.ann", "name": "set"}]}`)
	x.must("ann", "POST", "/dids/user.ann/%2Fuser.ann", `{"type": "CONTAINER"}`)
	x.rules = []any{
		x.addRule("ann", "ann", "user.ann", "set", "SOUTH", ""),
		x.addRule("ann", "ann", "user.ann", "locked", "FAR", ""), // its copy waits for a mover
		x.addRule("ann", "ann", "user.ann", "box", x.scratch, `, "ask_approval": true`),
		x.addRule("ann", "ann", "user.ann", "north", "NORTH", ""),
		x.addRule("root", "root", "user.ann", "/user.ann", "SOUTH", `, "locked": true`),
	}
	x.subscription = strings.TrimSpace(x.must("root", "POST", "/subscriptions/root/analysis",
		`{"options": {"filter": {"datatype": ["AOD"], "scope": ["user.ann"]}, "comments": "", "lifetime": null, "retroactive": false,
		"replication_rules": [{"copies": 1, "rse_expression": "FAR", "activity": "Express"}]}}`))
	x.must("root", "POST", "/replicas/quarantine", `{"rse": "SOUTH", "replicas": [{"path": "/dark"}]}`)
	x.must("root", "POST", "/config", `{"scrub": {"SOUTH": 1}}`)
	x.must("root", "PUT", "/requests/transfer_limits", `{"rse_expression": "FAR", "max_transfers": 5}`)
}
