package confined

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
)

// nodes is a real cluster with the catalogue of ownScript and foreignScript.
type nodes struct {
	t      testing.TB
	urls   []string
	tokens map[string]string
}

func startNodes(t testing.TB, count int, options ...func(*node.Config)) *nodes {
	n := &nodes{t: t, urls: testcluster.Start(t, count, options...).URLs(), tokens: map[string]string{}}
	n.logIn("root")
	n.run(0, "root", ownScript+foreignScript+`POST /accounts/joe {"type": "USER", "email": null}`)
	for _, account := range []string{"team", "guest", "hushowner", "joe"} {
		n.run(0, "root", fmt.Sprintf(`POST /accounts/%s/identities {"identity": %q, "authtype": "USERPASS", "email": "", "password": %q}`,
			account, testcluster.User, testcluster.Password))
		n.logIn(account)
	}
	return n
}

func (n *nodes) logIn(account string) {
	got := n.open(0, account, request{method: "GET", target: "/auth/userpass"})
	defer got.Body.Close()
	require.Equal(n.t, http.StatusOK, got.StatusCode)
	n.tokens[account] = got.Header.Get("X-Rucio-Auth-Token")
}

func (n *nodes) open(at int, account string, r request) *http.Response {
	out, err := http.NewRequestWithContext(n.t.Context(), r.method, n.urls[at]+r.target, strings.NewReader(r.body))
	require.NoError(n.t, err)
	out.Header = http.Header{"X-Rucio-Auth-Token": {n.tokens[account]}, "Accept-Encoding": {"identity"}}
	if n.tokens[account] == "" {
		out.Header = http.Header{"X-Rucio-Account": {account}, "X-Rucio-Username": {testcluster.User}, "X-Rucio-Password": {testcluster.Password}}
	}
	got, err := (&http.Client{Timeout: 2 * time.Minute}).Do(out)
	require.NoError(n.t, err)
	return got
}

func (n *nodes) send(at int, account string, r request) (status int, body string) {
	got := n.open(at, account, r)
	defer got.Body.Close()
	text, err := io.ReadAll(got.Body)
	require.NoError(n.t, err)
	return got.StatusCode, string(text)
}

// run sends a script that must succeed, and returns all responses.
func (n *nodes) run(at int, account, script string) (responses string) {
	for _, r := range requestsOf(script) {
		status, body := n.send(at, account, r)
		require.Less(n.t, status, 300, "%s: %s: %s", account, r, body)
		responses += body
	}
	return responses
}

const teamReads = `GET /rses/STORE/attr
GET /rses?expression=STORE
GET /scopes
GET /replicas/team/set
GET /files/team?with=pfns,meta
GET /dids/team/loose/parents
GET /rules`

// Reads and apply cache the same records. If a filtered record got into that cache, one node would refuse a write.
func TestNodesStayEqual(t *testing.T) {
	n := startNodes(t, 3)
	for round := range 6 {
		at := round % 3
		n.run(at, "root", fmt.Sprintf(`POST /rses/STORE/attr/round {"value": "r%d"}
POST /accounts/hushowner/limits/local/STORE {"bytes": 1000}`, round)) // empties the caches
		require.NotContains(t, n.run(at, "team", teamReads)+n.run(at, "guest", teamReads), "hush")
		for account, scope := range map[string]string{"team": "team", "hushowner": "hushscope", "root": "lent"} {
			name := fmt.Sprint("round", round)
			n.run(round/2, account, fmt.Sprintf(`POST /replicas {"rse": "STORE", "files": [{"scope": %[1]q, "name": %[2]q, "bytes": 1, "pfn": %[3]q}]}
PUT /replicas {"rse": "STORE", "files": [{"scope": %[1]q, "name": %[2]q, "state": "U"}]}`, scope, name, pfnOf(scope, name)))
		}
		require.Contains(t, n.run(at, "joe", teamReads), "application_folder.hushowner")
		require.NotContains(t, n.run(at, "team", teamReads), "hush")
	}
	var first struct {
		Index  uint64
		Digest string
	}
	require.NoError(t, json.Unmarshal([]byte(n.run(0, "root", "GET /cluster/digest")), &first))
	require.NotEmpty(t, first.Digest)
	for at := range n.urls {
		require.Contains(t, n.run(at, "root", fmt.Sprint("GET /cluster/digest?index=", first.Index)), first.Digest)
	}
}

func TestRevokedGrantReachesOpenFeeds(t *testing.T) {
	n := startNodes(t, 1)
	feeds := map[*bufio.Scanner]string{}
	for i := range 24 { // many readers share a cache of events
		account := []string{"team", "joe", "hushowner"}[i%3]
		got := n.open(0, account, request{method: "GET", target: "/changes"})
		defer got.Body.Close()
		require.Equal(t, http.StatusOK, got.StatusCode)
		feeds[bufio.NewScanner(got.Body)] = account
	}
	for round, granted := range []bool{true, false} {
		for _, did := range []string{"lent/shared", "hushscope/hushnews", "team/last"} {
			n.run(0, "root", fmt.Sprintf(`POST /dids/%s%d {"type": "DATASET"}`, did, round))
		}
		for feed, account := range feeds {
			if account == "hushowner" {
				continue
			}
			seen := ""
			for !strings.Contains(seen, fmt.Sprint("last", round)) {
				require.True(t, feed.Scan(), feed.Err())
				seen += feed.Text()
			}
			require.Equal(t, granted || account == "joe", strings.Contains(seen, "shared"), seen)
			require.Equal(t, account == "joe", strings.Contains(seen, "hush"), seen)
		}
		if granted {
			n.run(0, "root", "DELETE /accounts/team/attr/read.lent")
		}
	}
}

func TestTokenOfAnIssuerIsConfined(t *testing.T) {
	issuer := testissuer.Start(t)
	n := startNodes(t, 1, func(cfg *node.Config) { cfg.Auth.OIDC = map[string]string{issuer.URL: "rucio"} })
	n.run(0, "root", `POST /accounts/guest/identities {"identity": "SUB=u1, ISS=`+issuer.URL+`", "authtype": "OIDC", "email": ""}`)
	n.tokens["guest"] = issuer.Sign(jwt.MapClaims{}, issuer.Key)
	require.NotContains(t, n.run(0, "guest", teamReads), "hush")
	for _, r := range requestsOf("GET /replicas/hushscope/hushfile\nGET /accounts\n" + `POST /dids/team/new {"type": "DATASET"}`) {
		status, body := n.send(0, "guest", r)
		require.Equal(t, http.StatusUnauthorized, status, r)
		require.Contains(t, body, "AccessDenied", r)
	}
}

func TestLoginAtAnIssuerIsConfined(t *testing.T) {
	issuer := testissuer.Start(t)
	n := startNodes(t, 1, func(cfg *node.Config) { cfg.Auth.OIDCClients = issuer.ClientFile("http://" + cfg.HTTPAddr) })
	n.run(0, "root", `POST /accounts/guest/identities {"identity": "SUB=u1, ISS=`+issuer.URL+`", "authtype": "OIDC", "email": ""}`)
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	visit := func(path string) (status int, end string) {
		got, err := (&http.Client{Jar: jar}).Get(n.urls[0] + path)
		require.NoError(t, err)
		defer got.Body.Close()
		return got.StatusCode, got.Request.URL.Path
	}
	visit("/ui/login/issuer")
	for path, want := range map[string]int{"/ui/dids/team/file": http.StatusOK, "/ui/dids/hushscope/hushfile": http.StatusForbidden} {
		status, end := visit(path)
		require.Equal(t, path, end)
		require.Equal(t, want, status, path)
	}
}

// BenchmarkReads compares a confined account with an ordinary one. With -cpu 1, it shows the time of client and node together.
func BenchmarkReads(b *testing.B) {
	n := startNodes(b, 1)
	n.run(0, "root", `POST /dids/team/large {"type": "DATASET"}`)
	for part := range 10 {
		files := make([]string, 1000)
		for i := range files {
			files[i] = fmt.Sprintf(`{"scope": "team", "name": "f%d.%03d", "bytes": 1, "adler32": "00000001"}`, part, i)
		}
		n.run(0, "root", `POST /dids/team/large/dids {"rse": "DISK", "dids": [`+strings.Join(files, ",")+`]}`)
	}
	for name, target := range map[string]string{"lookup": "/replicas/team/f5.500", "replicas": "/replicas/team/large", "files": "/files/team"} {
		b.Run(name, func(b *testing.B) {
			spent := map[string][]time.Duration{}
			for b.Loop() {
				for _, account := range []string{"joe", "team"} {
					begin := time.Now()
					got := n.open(0, account, request{method: "GET", target: target})
					_, err := io.Copy(io.Discard, got.Body)
					got.Body.Close()
					spent[account] = append(spent[account], time.Since(begin))
					require.NoError(b, err)
					require.Equal(b, http.StatusOK, got.StatusCode)
				}
			}
			median := func(all []time.Duration) float64 { slices.Sort(all); return float64(all[len(all)/2]) }
			b.ReportMetric(median(spent["team"])/median(spent["joe"]), "confined/ordinary")
		})
	}
}
