package balancer

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
)

// njsModule is where Debian has nginx's module for JavaScript.
const njsModule = "/usr/lib/nginx/modules/ngx_http_js_module.so"

func needNJS(t *testing.T) {
	t.Helper()
	if _, err := exec.LookPath("nginx"); err != nil {
		t.Skip("nginx is not here (Debian: nginx)")
	}
	if _, err := os.Stat(njsModule); err != nil {
		t.Skip("nginx's module njs is not here (Debian: libnginx-mod-http-js)")
	}
}

// caller sends requests to one address with a token.
type caller struct {
	url, token string
	web        *http.Client
}

// startRouter starts nginx with deploy/nginx in front of the addresses of data1 and mc1, whose authority is in the file ca.
func startRouter(t *testing.T, data, mc, ca, token string) caller {
	t.Helper()
	address, dir, files := testcluster.FreeAddress(t), t.TempDir(), testcert.Loopback(t)
	script, err := filepath.Abs("../../deploy/nginx/scopes.js")
	require.NoError(t, err)
	part, err := os.ReadFile("../../deploy/nginx/scopes.conf")
	require.NoError(t, err)
	part = regexp.MustCompile(`.*\.[23]:8080.*\n`).ReplaceAll(part, nil) // each cluster has only its first node
	text := strings.NewReplacer(
		"listen 443", "listen "+address, "/etc/nginx/scopes.js", script, "/etc/nginx/catalogue.crt", files.Cert, "/etc/nginx/catalogue.key", files.Key,
		"192.0.2.1:8080", data, "198.51.100.1:8080", mc, "/etc/nginx/dapple-ca.pem", ca,
	).Replace(string(part))
	require.NotRegexp(t, `:8080\b`, text)
	// Without a master, the worker stays our user, and can write to the folder.
	text = "load_module " + njsModule + "; master_process off;" + strings.NewReplacer("DIR", dir, "PART", text).Replace(testbalancer.NginxFrame)
	file, log := filepath.Join(dir, "nginx.conf"), filepath.Join(dir, "nginx.log")
	require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	out, err := exec.Command("nginx", "-t", "-p", dir, "-c", file, "-e", log).CombinedOutput()
	require.NoError(t, err, string(out))
	testbalancer.StartListening(t, dir, address, "nginx", "-p", dir, "-c", file, "-e", log)
	t.Cleanup(func() {
		if logged, _ := os.ReadFile(log); t.Failed() {
			t.Logf("nginx: %s", logged)
		}
	})
	return caller{"https://" + address, token, trusting(t, files)}
}

func (c caller) try(method, path, body string) (status int, answer string, err error) {
	request, err := http.NewRequest(method, c.url+path, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	request.Header.Set("X-Rucio-Auth-Token", c.token)
	response, err := c.web.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), err
}

// want sends a request such as "GET /ping", requires a status, and returns the answer.
func (c caller) want(t *testing.T, status int, request, body string) string {
	t.Helper()
	method, path, _ := strings.Cut(request, " ")
	got, answer, err := c.try(method, path, body)
	require.NoError(t, err, request)
	require.Equal(t, status, got, "%s: %.500s", request, answer)
	return answer
}

// prepareCluster lets the issuer's user act as root, adds an RSE with quota, and returns a caller with a token of the cluster's own.
func prepareCluster(t *testing.T, n cluster, issuer *testissuer.Issuer) caller {
	t.Helper()
	root := rootOf(t, n)
	identity := client.Identity{Identity: "SUB=u1, ISS=" + issuer.URL, Type: "OIDC", Email: "u1@example.org"}
	require.NoError(t, root.AddIdentity(t.Context(), "root", identity, ""))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))
	login, err := root.LogIn(t.Context())
	require.NoError(t, err)
	own := caller{n.URLs()[0], login.Token, n.web}
	own.want(t, 201, "POST /accountlimits/local/root/DISK", `{"bytes": 1000}`)
	return own
}

// registration returns a body that registers count files in each scope.
func registration(name string, count int, scopes ...string) string {
	var files []string
	for _, scope := range scopes {
		for i := range count {
			files = append(files, fmt.Sprintf(`{"scope": %q, "name": "%s%d", "bytes": 1, "adler32": "00000001"}`, scope, name, i))
		}
	}
	return `{"rse": "DISK", "files": [` + strings.Join(files, ",") + "]}"
}

func TestTwoClustersByScope(t *testing.T) {
	needNJS(t)
	if testing.Short() {
		t.Skip("it starts real processes")
	}
	issuer := testissuer.Start(t)
	trust := "--oidc-issuer=" + issuer.URL + "=rucio"
	certificates := testbalancer.Certificates(t, "data1", "mc1")
	dataNode, mcNode := startNodes(t, certificates[:1], trust), startNodes(t, certificates[1:], trust)
	data, mc := prepareCluster(t, dataNode, issuer), prepareCluster(t, mcNode, issuer)
	both := startRouter(t, dataNode.Members[0].HTTP, mcNode.Members[0].HTTP, dataNode.ca, issuer.Sign(nil, issuer.Key))
	for _, scope := range []string{"data26", "user.joe", "mc26"} {
		both.want(t, 201, "POST /accounts/root/scopes/"+scope, "")
		both.want(t, 201, "POST /replicas", registration("dir/f", 500, scope))
	}
	t.Run("by path and body", func(t *testing.T) { testRouting(t, both, data, mc) })
	t.Run("refusals", func(t *testing.T) { testRefusals(t, both, data) })
	t.Run("lists", func(t *testing.T) { testJoinedLists(t, both) })
	t.Run("rules", func(t *testing.T) { testRulesByID(t, both, mc) })
	t.Run("one cluster is down", func(t *testing.T) {
		mcNode.Kill()
		both.want(t, 200, "GET /replicas/data26/dir/f0", "")
		both.want(t, 502, "GET /replicas/mc26/dir/f0", "")
		both.want(t, 502, "GET /replicas/rse/DISK", "")
		both.want(t, 502, "GET /rules/"+strings.Repeat("0", 32), "")
	})
}

func testRouting(t *testing.T, both, data, mc caller) {
	require.JSONEq(t, `["data26", "user.joe"]`, data.want(t, 200, "GET /scopes", ""))
	require.JSONEq(t, `["mc26"]`, mc.want(t, 200, "GET /scopes", ""))
	for scope, home := range map[string]caller{"data26": data, "mc26": mc} {
		line := home.want(t, 200, "GET /replicas/"+scope+"/dir/f1?versions=true", "")
		require.Equal(t, line, both.want(t, 200, "GET /replicas/"+scope+"/dir%2Ff1?versions=true", ""))
		dids := `{"versions": true, "dids": [{"scope": "` + scope + `", "name": "dir/f1"}]}`
		require.Equal(t, line, both.want(t, 200, "POST /replicas/list", dids))
	}
	both.want(t, 201, "POST /dids/data26/set", `{"type": "DATASET", "meta": {"project": "mc26"}}`)
	both.want(t, 201, "POST /dids/data26/set/dids", `{"dids": [{"scope": "user.joe", "name": "dir/f0"}]}`)
	require.Contains(t, both.want(t, 200, "GET /dids/data26/set/files", ""), "user.joe")
	require.Contains(t, both.want(t, 200, "GET /rses/", ""), "DISK")
	both.want(t, 200, "GET /ping", "")
}

func testRefusals(t *testing.T, both, data caller) {
	const apart = "the scopes data26 and mc26 are in different clusters"
	require.Contains(t, both.want(t, 400, "POST /replicas", registration("new", 1, "data26", "mc26")), apart)
	data.want(t, 404, "GET /replicas/data26/new0", "")
	require.Contains(t, both.want(t, 400, "POST /dids/data26/set/dids", `{"dids": [{"scope": "mc26", "name": "dir/f0"}]}`), apart)
	require.Contains(t, both.want(t, 404, "POST /replicas", registration("new", 1, "other")), "no cluster has the scope other")
	for _, request := range []string{"POST /rses/TAPE", "GET /rses/DISK/usage", "GET /changes", "GET /auth/userpass", "POST /replicas"} {
		require.Contains(t, both.want(t, 400, request, "{"), "names no scope")
	}
	both.want(t, 404, "GET /_pass/data", "")

	both.token = data.token // it is valid in one cluster only
	both.want(t, 200, "GET /replicas/data26/dir/f0", "")
	both.want(t, 401, "GET /replicas/mc26/dir/f0", "")
	both.want(t, 401, "GET /scopes", "")
}

func testJoinedLists(t *testing.T, both caller) {
	require.JSONEq(t, `["data26", "user.joe", "mc26"]`, both.want(t, 200, "GET /scopes/", ""))
	for _, scope := range []string{"data26", "mc26"} {
		both.want(t, 201, "POST /rules/", `{"dids": [{"scope": "`+scope+`", "name": "dir/f2"}], "copies": 1, "rse_expression": "DISK", "account": "root"}`)
	}
	for _, path := range []string{"/rules/", "/accounts/root/rules"} {
		require.Regexp(t, `^\{.*"data26".*\}\n\{.*"mc26".*\}\n$`, both.want(t, 200, "GET "+path, ""))
	}
	both.want(t, 201, "POST /dids/mc26/set", `{"type": "DATASET", "dids": [{"scope": "mc26", "name": "dir/f0"}]}`)
	require.Regexp(t, `^\{.*"data26".*\}\n\{.*"mc26".*\}\n$`, both.want(t, 200, "GET /replicas/rse/DISK", ""))
	require.Contains(t, both.want(t, 400, "GET /rules/?page_size=1", ""), "no pages")
	require.Regexp(t, `^\{.*"mc26".*\}\n$`, both.want(t, 200, "GET /rules/?scope=mc26", ""))
}

func testRulesByID(t *testing.T, both, mc caller) {
	var ids []string
	made := both.want(t, 201, "POST /rules/", `{"dids": [{"scope": "mc26", "name": "dir/f3"}], "copies": 1, "rse_expression": "DISK", "account": "root"}`)
	require.NoError(t, json.Unmarshal([]byte(made), &ids))
	both.want(t, 200, "PUT /rules/"+ids[0], `{"options": {"comment": "through nginx"}}`)
	require.Contains(t, mc.want(t, 200, "GET /rules/"+ids[0], ""), "through nginx")
	require.Contains(t, both.want(t, 200, "GET /rules/"+ids[0], ""), "through nginx")
	both.want(t, 200, "DELETE /rules/"+ids[0], "{}")
	require.Contains(t, both.want(t, 404, "GET /rules/"+strings.Repeat("0", 32), ""), "RuleNotFound")
}

// fakeCluster sets its session cookie on writes, and answers lookups with the cookies that it got. Its lists are
// what list writes.
func fakeCluster(session string, list http.HandlerFunc) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("POST /", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Set-Cookie", "dapple-session="+session+"; Path=/; HttpOnly")
	})
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.CookiesNamed("dapple-session")) })
	mux.HandleFunc("GET /replicas/rse/", list)
	return mux
}

// routeToFakes starts the router in front of two fake clusters.
func routeToFakes(t *testing.T, data, mc http.Handler) caller {
	t.Helper()
	files := testbalancer.Certificates(t, "data1", "mc1")
	return startRouter(t, startStub(t, files[0], data), startStub(t, files[1], mc), files[0].CA, "")
}

// A write to one cluster does not make the client forget its last write to the other.
func TestSessionsOfBothClustersAreKept(t *testing.T) {
	needNJS(t)
	both := routeToFakes(t, fakeCluster("aa:7", http.NotFound), fakeCluster("bb:9", http.NotFound))
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	both.web.Jar = jar
	both.want(t, 200, "POST /dids/data26/set", "")
	both.want(t, 200, "POST /dids/mc26/set", "")
	require.Contains(t, both.want(t, 200, "GET /dids/data26/set", ""), "dapple-session=aa:7")
	require.Contains(t, both.want(t, 200, "GET /dids/mc26/set", ""), "dapple-session=bb:9")
}

// If one cluster's list breaks off or is too long for nginx, the client gets no list that looks whole.
func TestJoinedListIsWholeOrFails(t *testing.T) {
	needNJS(t)
	whole := func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "{}") }
	broken := func(w http.ResponseWriter, r *http.Request) {
		rse, list := filepath.Base(r.URL.Path), "{}\n"
		switch rse {
		case "CUT":
			w.Header().Set("Content-Length", "6")
		case "MORE":
			w.Header().Set("X-Dapple-Next", "cursor")
		case "LONG":
			list = strings.Repeat(list, 6<<20)
			w.Header().Set("Content-Length", strconv.Itoa(len(list)))
		}
		fmt.Fprint(w, list)
		if strings.HasPrefix(rse, "CUT") {
			http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
	}
	for _, lists := range [][2]http.HandlerFunc{{whole, broken}, {broken, whole}} {
		both := routeToFakes(t, fakeCluster("", lists[0]), fakeCluster("", lists[1]))
		require.Equal(t, "{}\n{}\n", both.want(t, 200, "GET /replicas/rse/WHOLE", ""))
		require.Contains(t, both.want(t, 400, "GET /replicas/rse/MORE", ""), "more than 10000 lines")
		for _, rse := range []string{"CUT", "CUT_CHUNKS", "LONG"} {
			status, answer, err := both.try(http.MethodGet, "/replicas/rse/"+rse, "")
			require.True(t, err != nil || status >= 500, "%s: %d with %d bytes", rse, status, len(answer))
			require.False(t, os.IsTimeout(err), rse)
		}
	}
}
