package growth

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

type object = map[string]any

// world is a node in this process, so that its allocations can be counted.
type world struct {
	t      *testing.T
	node   *node.Node
	base   string
	web    *http.Client
	tokens map[string]string // by account
	rule   string            // the id of a rule on the dataset s:set
	made   int               // names that fresh has returned
}

// request is a request with its body encoded, so that sending it allocates little.
type request struct {
	account, method, target string
	body                    []byte
}

func newRequest(account, method, target string, body any) request {
	r := request{account: account, method: method, target: target}
	if body != nil {
		r.body, _ = json.Marshal(body) // maps, slices and scalars
	}
	return r
}

// newWorld starts a node with the RSEs DISK and TAPE, root's scope s, and the ordinary accounts ann and eve with a scope each.
func newWorld(t *testing.T) *world {
	if testing.Short() {
		t.Skip("the race detector changes what is allocated")
	}
	cluster := testcluster.Start(t, 1)
	w := &world{t: t, node: cluster.Node(0), base: cluster.URLs()[0], tokens: map[string]string{}}
	w.web = &http.Client{
		Timeout: 5 * time.Minute, Transport: &http.Transport{DisableCompression: true},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	t.Cleanup(w.web.CloseIdleConnections)
	w.logIn("root", testcluster.User)
	w.must("root", "PUT", "/cluster/settings/share/work", object{"value": "1000000000"}) // no write waits
	w.must("root", "POST", "/accounts/root/attr/admin", object{"value": "true"})
	w.must("root", "POST", "/accounts/root/scopes/s", nil)
	for _, rse := range []string{"DISK", "TAPE"} {
		w.must("root", "POST", "/rses/"+rse, object{})
		w.must("root", "POST", "/rses/"+rse+"/protocols/davs", object{
			"hostname": strings.ToLower(rse) + ".example", "port": 443, "prefix": "/p", "impl": "x", "domains": object{"wan": object{"read": 1, "write": 1, "delete": 1}},
		})
	}
	for _, name := range []string{"ann", "eve"} {
		w.must("root", "POST", "/accounts/"+name, object{"type": "USER", "email": ""})
		w.must("root", "POST", "/accounts/"+name+"/identities", object{"identity": testcluster.User, "authtype": "USERPASS", "email": ""})
		w.must("root", "POST", "/accounts/"+name+"/scopes/"+name, nil)
		w.must("root", "POST", "/accounts/"+name+"/limits/local/DISK", object{"bytes": 1 << 50})
		w.logIn(name, testcluster.User)
	}
	return w
}

func (w *world) logIn(account, user string) {
	r, err := http.NewRequestWithContext(w.t.Context(), http.MethodGet, w.base+"/auth/userpass", nil)
	require.NoError(w.t, err)
	r.Header = http.Header{"X-Rucio-Account": {account}, "X-Rucio-Username": {user}, "X-Rucio-Password": {testcluster.Password}}
	response, err := w.web.Do(r)
	require.NoError(w.t, err)
	defer response.Body.Close()
	require.Equal(w.t, http.StatusOK, response.StatusCode)
	w.tokens[account] = response.Header.Get("X-Rucio-Auth-Token")
}

// send returns the status and the beginning of the response.
func (w *world) send(r request) (status int, text string) {
	sent, err := http.NewRequestWithContext(w.t.Context(), r.method, w.base+r.target, bytes.NewReader(r.body))
	require.NoError(w.t, err)
	token := w.tokens[r.account]
	sent.Header = http.Header{"X-Rucio-Auth-Token": {token}, "Cookie": {"dapple-console=" + token}, "Content-Type": {"application/json"}}
	if strings.HasPrefix(r.target, "/ui/") {
		sent.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := w.web.Do(sent)
	require.NoError(w.t, err, "%s %.100s", r.method, r.target)
	defer response.Body.Close()
	first, _ := io.ReadAll(io.LimitReader(response.Body, 500))
	_, _ = io.Copy(io.Discard, response.Body) // a list may be cut off
	return response.StatusCode, string(first)
}

func (w *world) must(account, method, target string, body any) string {
	w.t.Helper()
	status, text := w.send(newRequest(account, method, target, body))
	require.Less(w.t, status, 300, "%s %.100s: %s", method, target, text)
	return text
}

// fresh returns a name that nothing has.
func (w *world) fresh() string {
	w.made++
	return fmt.Sprint("new", w.made, "n")
}

// dids returns n numbered DIDs, each with some more fields.
func dids(scope, prefix string, n int, fields object) (all []object) {
	for i := range n {
		d := object{"scope": scope, "name": fmt.Sprint(prefix, i)}
		for key, value := range fields {
			d[key] = value
		}
		all = append(all, d)
	}
	return all
}

// files registers files in the scope s, and returns their names.
func (w *world) files(prefix string, n int) []object {
	w.must("root", "POST", "/replicas", object{"rse": "DISK", "files": dids("s", prefix, n, object{"bytes": 1, "adler32": "0cc737eb"})})
	return dids("s", prefix, n, nil)
}

// collections makes collections that each hold the children, and returns their names.
func (w *world) collections(account, scope, prefix, kind string, n int, children ...object) []object {
	w.must(account, "POST", "/dids", dids(scope, prefix, n, object{"type": kind}))
	if len(children) > 0 {
		w.must(account, "POST", "/dids/attachments", dids(scope, prefix, n, object{"dids": children}))
	}
	return dids(scope, prefix, n, nil)
}

// rules returns the request for rules at DISK. Each variant spells the RSE in another way.
func rules(account string, on []object, variant int, waiting bool) request {
	return newRequest(account, "POST", "/rules", object{
		"dids": on, "account": account, "copies": 1, "rse_expression": fmt.Sprint(`DISK\k=`, variant), "ask_approval": waiting,
	})
}

func (w *world) do(r request) string {
	w.t.Helper()
	status, text := w.send(r)
	require.Less(w.t, status, 300, "%s %.100s: %s", r.method, r.target, text)
	return text
}

func subscribe(name string, filter object) request {
	return newRequest("root", "POST", "/subscriptions/root/"+name, object{"options": object{
		"filter": filter, "replication_rules": []object{{"copies": 1, "rse_expression": "DISK", "activity": "Debug"}}, "comments": "", "lifetime": nil,
		"retroactive": false, "dry_run": false,
	}})
}

// fill adds the data that the sweep reads. Each kind grows with n, and no kind is a product of others.
func (w *world) fill(n, items int) {
	w.files("f", items) // what requests name
	w.must("root", "POST", "/dids/s/set", object{"type": "DATASET"})
	files := dids("s", "in", 10*n, object{"bytes": 1, "adler32": "0cc737eb"})
	for part := range slices.Chunk(files, 200) { // more data comes from more requests, whose size --max-items bounds
		w.must("root", "POST", "/dids/s/set/dids", object{"dids": part, "rse": "DISK"})
	}
	sets := w.collections("root", "s", "d", "DATASET", n, files[0])
	w.must("root", "POST", "/dids/s/box", object{"type": "CONTAINER", "dids": sets})
	w.do(rules("root", dids("s", "in", n, nil), 0, false))
	var ids []string
	require.NoError(w.t, json.Unmarshal([]byte(w.do(rules("root", []object{{"scope": "s", "name": "set"}}, 0, false))), &ids))
	w.rule = ids[0]
	rses := object{}
	for i := range n {
		w.must("root", "POST", fmt.Sprint("/accounts/root/scopes/scope", i), nil)
		rses[fmt.Sprint("SITE", i)] = object{"attributes": object{"tier": "2"}}
	}
	w.must("root", "POST", "/import", object{"rses": rses})
	for i := range n / factor {
		w.do(subscribe(fmt.Sprint("sub", i), object{"pattern": fmt.Sprint("never", i)}))
	}
}
