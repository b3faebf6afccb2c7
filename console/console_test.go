package console_test

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// visitor is a browser without scripts.
type visitor struct {
	t    *testing.T
	base string
	http http.Client
}

func newVisitor(t *testing.T, base string) *visitor {
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	return &visitor{t: t, base: base, http: http.Client{Jar: jar}}
}

// get returns a page, after all redirects.
func (v *visitor) get(path string) (status int, page string, at *url.URL) {
	v.t.Helper()
	answer, err := v.http.Get(v.base + path)
	require.NoError(v.t, err)
	return v.read(answer)
}

func (v *visitor) post(path string, form url.Values) (status int, page string, at *url.URL) {
	v.t.Helper()
	answer, err := v.http.PostForm(v.base+path, form)
	require.NoError(v.t, err)
	return v.read(answer)
}

func (v *visitor) read(answer *http.Response) (int, string, *url.URL) {
	v.t.Helper()
	defer answer.Body.Close()
	b, err := io.ReadAll(answer.Body)
	require.NoError(v.t, err)
	if strings.HasPrefix(answer.Request.URL.Path, "/ui/") {
		require.Contains(v.t, answer.Header.Get("Content-Security-Policy"), "default-src 'none'")
		require.NotContains(v.t, string(b), "no value", "a template uses a missing field")
	}
	return answer.StatusCode, string(b), answer.Request.URL
}

func (v *visitor) logIn(next string) (int, string, *url.URL) {
	v.t.Helper()
	return v.post("/ui/login", url.Values{"user": {testcluster.User}, "password": {testcluster.Password}, "next": {next}})
}

// newCatalogue starts a node with files of names that are hard to put into a page.
func newCatalogue(t *testing.T, names ...string) (base string, root *client.Client) {
	t.Helper()
	base = testcluster.Start(t, 1, func(cfg *node.Config) { cfg.NameSchema = "lsst" }).URLs()[0]
	root, err := client.New(client.Config{URLs: []string{base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	require.NoError(t, root.AddScope(t.Context(), "root", "s"))
	require.NoError(t, root.AddRSE(t.Context(), "DISK", client.RSESettings{}))
	for _, name := range names {
		require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "s", Name: name, Bytes: 1, Adler32: "00000001"}}))
	}
	return base, root
}

// useRules adds a rule that keeps no file, so that the pages show their parts about rules, the trash and movers.
func useRules(t *testing.T, root *client.Client) {
	t.Helper()
	require.NoError(t, root.AddScope(t.Context(), "root", "z"))
	require.NoError(t, root.AddDIDs(t.Context(), []client.NewDID{{Scope: "z", Name: "z", Type: "DATASET"}}))
	require.NoError(t, root.SetAccountLimit(t.Context(), "root", "DISK", -1))
	_, err := root.AddRules(t.Context(), []client.DIDName{{Scope: "z", Name: "z"}}, client.NewRule{Copies: 1, RSEExpression: "DISK"})
	require.NoError(t, err)
}

func TestLogin(t *testing.T) {
	base, _ := newCatalogue(t)
	v := newVisitor(t, base)
	status, page, at := v.get("/ui/rses?expression=DISK")
	require.Equal(t, 200, status)
	require.Equal(t, "/ui/login", at.Path)
	require.Contains(t, page, `value="/ui/rses?expression=DISK"`, "the login leads back")

	status, page, _ = v.post("/ui/login", url.Values{"user": {testcluster.User}, "password": {"guessed"}})
	require.Equal(t, 401, status)
	require.Contains(t, page, `role="alert"`)
	require.NotContains(t, page, "guessed", "the password is not sent back")

	status, page, at = v.logIn("/ui/rses?expression=DISK")
	require.Equal(t, 200, status)
	require.Equal(t, "/ui/rses?expression=DISK", at.RequestURI())
	require.Contains(t, page, "DISK")
	for _, foreign := range []string{"https://evil.example.org/", "//evil.example.org", "/replicas", "/ui/../replicas", `/ui/../\evil.example.org/x`, `/ui/\evil`, "/ui/%5cevil"} {
		_, _, at = v.logIn(foreign)
		require.True(t, strings.HasPrefix(at.String(), base+"/ui/"), "%s leads to %s", foreign, at)
	}

	_, _, at = v.post("/ui/logout", nil)
	require.Equal(t, "/ui/login", at.Path)
	_, _, at = v.get("/ui/")
	require.Equal(t, "/ui/login", at.Path)
}

// A token is a login too, and one that was revoked ends the visit.
func TestLoginWithToken(t *testing.T) {
	base, root := newCatalogue(t)
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+"/auth/userpass", nil)
	require.NoError(t, err)
	r.Header.Set("X-Rucio-Account", "root")
	r.Header.Set("X-Rucio-Username", testcluster.User)
	r.Header.Set("X-Rucio-Password", testcluster.Password)
	answer, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	answer.Body.Close()
	token := answer.Header.Get("X-Rucio-Auth-Token")

	v := newVisitor(t, base)
	status, page, _ := v.post("/ui/login", url.Values{"method": {"token"}, "token": {" " + token + "\n"}})
	require.Equal(t, 200, status)
	require.Contains(t, page, "Overview")
	status, _, _ = newVisitor(t, base).post("/ui/login", url.Values{"method": {"token"}, "token": {"none"}})
	require.Equal(t, 401, status)

	require.NoError(t, root.RevokeToken(t.Context(), token))
	_, _, at := v.get("/ui/rules")
	require.Equal(t, "/ui/login", at.Path)
}

// A login lasts while its user opens pages, not while a page that is left open refreshes itself.
func TestLoginIsRenewed(t *testing.T) {
	base, _ := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	ask := func(method string, header http.Header) (renewed bool, page string) {
		r, err := http.NewRequestWithContext(t.Context(), method, base+"/ui/actions/add-rse?x=1", nil)
		require.NoError(t, err)
		r.Header = header
		answer, err := v.http.Do(r)
		require.NoError(t, err)
		for _, cookie := range answer.Cookies() {
			renewed = renewed || cookie.Name == "dapple-console"
		}
		_, page, _ = v.read(answer)
		return renewed, page
	}
	require.Eventually(t, func() bool { // tokens end at whole seconds, and the next one must end later
		renewed, _ := ask(http.MethodGet, http.Header{"Accept": {"text/html"}})
		return renewed
	}, time.Minute, 50*time.Millisecond)
	renewed, _ := ask(http.MethodGet, http.Header{"Accept": {"text/html"}, "X-Dapple-Page": {"/ui/"}})
	require.False(t, renewed)
	renewed, _ = ask(http.MethodGet, http.Header{"Accept": {"*/*"}})
	require.False(t, renewed)

	v.http.Jar = nil // the login has ended
	_, page := ask(http.MethodPost, http.Header{})
	require.Contains(t, page, `href="/ui/login?next=%2fui%2factions%2fadd-rse%3fx%3d1"`)
}

const hostile = `"><script>alert(1)</script>`

// Names and metadata are data: none breaks out of a page or leads elsewhere.
func TestHardNames(t *testing.T) {
	names := []string{"a/b/c", "a//b", "/a/", "a+b~c", "files", "a/files"}
	base, root := newCatalogue(t, names...)
	for _, name := range names {
		require.NoError(t, root.SetMetadata(t.Context(), client.DIDName{Scope: "s", Name: name}, map[string]any{"note": hostile}))
	}
	v := newVisitor(t, base)
	v.logIn("")
	status, list, _ := v.get("/ui/dids?scope=s&type=all&name=*")
	require.Equal(t, 200, status)
	links := map[string]bool{}
	for _, part := range strings.Split(list, `<a class="name" href="`)[1:] {
		link, _, _ := strings.Cut(part, `"`)
		status, page, _ := v.get(html.UnescapeString(link))
		require.Equal(t, 200, status, link)
		require.Contains(t, page, "AVAILABLE", link)
		require.NotContains(t, page, hostile, link)
		require.Contains(t, page, "&lt;script&gt;alert(1)", link)
		links[link] = true
	}
	require.Len(t, links, len(names))
}

// Every page answers for an empty catalogue too, and an unknown thing is said to be unknown.
func TestPagesOfAnEmptyCatalogue(t *testing.T) {
	v := newVisitor(t, testcluster.Start(t, 1).URLs()[0])
	v.logIn("")
	for _, page := range []string{"", "rses", "dids", "dids?scope=none", "rules", "rules?state=STUCK", "accounts", "accounts/root", "bad", "requests", "copies", "suggest/dids", "changes", "changes/next", "changes?kind=rule", "changes/next?kind=rule", "search?q=x", "unread", "actions/lead", "samples", "settings", "subscriptions"} {
		status, _, at := v.get("/ui/" + page)
		if page == "dids?scope=none" {
			require.Contains(t, []int{200, 404}, status)
			continue
		}
		require.Equal(t, 200, status, page)
		require.NotEqual(t, "/ui/login", at.Path, page)
	}
	for _, page := range []string{"rses/NONE", "dids/s/none", "rules/00000000000000000000000000000000", "accounts/unknown", "actions/none", "nowhere", "static/none"} {
		status, _, _ := v.get("/ui/" + page)
		require.Equal(t, 404, status, page)
	}
	status, page, _ := v.get("/ui/rses?expression=tier%3D1%26%26")
	require.Equal(t, 400, status)
	require.Contains(t, page, `value="tier=1&amp;&amp;"`, "what was typed stays")
	for from, to := range map[string]string{"/ui": "/ui/", "/ui/dids/s%26t": "/ui/dids?scope=s%26t"} {
		got, _, at := v.get(from)
		require.Equal(t, 200, got, from)
		require.Equal(t, to, at.String()[len(at.Scheme+"://"+at.Host):])
	}
	status, page, _ = v.get("/ui/rules?state=NONSENSE")
	require.Equal(t, 400, status)
	require.Equal(t, 1, strings.Count(page, "<!DOCTYPE"), "an error is one page")
}

func TestBackup(t *testing.T) {
	base, _ := newCatalogue(t, "f")
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/")
	require.Contains(t, page, `<dt>Last backup</dt><dd><span class="text-amber">none</span></dd>`)
	status, backup, _ := v.get("/ui/backup")
	require.Equal(t, 200, status)
	require.Greater(t, len(backup), 1000)
	_, page, _ = v.get("/ui/")
	require.Contains(t, page, "<dt>Last backup</dt><dd><time", "one by hand counts")
}

// RSEs without a site do not stand below that of others.
func TestRSEsWithoutASite(t *testing.T) {
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/rses")
	require.NotContains(t, page, "No site")
	require.NoError(t, root.AddRSE(t.Context(), "ATSITE", client.RSESettings{}))
	require.NoError(t, root.Call(t.Context(), "POST", []string{"rses", "ATSITE", "attr", "site"}, map[string]string{"value": "CERN"}, nil))
	_, page, _ = v.get("/ui/rses")
	require.Contains(t, page, "No site")
}

// An account that is not active is shown too: its rules and scopes stay.
func TestFormerAccount(t *testing.T) {
	base, root := newCatalogue(t)
	require.NoError(t, root.AddAccount(t.Context(), "gone", "USER", ""))
	require.NoError(t, root.AddScope(t.Context(), "gone", "user.gone"))
	require.NoError(t, root.Call(t.Context(), "DELETE", []string{"accounts", "gone"}, nil, nil))
	v := newVisitor(t, base)
	v.logIn("")
	status, page, _ := v.get("/ui/accounts/gone")
	require.Equal(t, 200, status)
	require.Contains(t, page, "DELETED")
	require.Contains(t, page, "user.gone")
}

// An action whose values make no sense is refused, with the form and what is wrong.
func TestInvalidActions(t *testing.T) {
	base, _ := newCatalogue(t, "f")
	v := newVisitor(t, base)
	v.logIn("")
	for problem, form := range map[string]url.Values{
		"Write it as SCOPE:NAME": {"did": {"f"}, "copies": {"1"}, "expression": {"DISK"}, "account": {"root"}},
		"Enter a whole number":   {"did": {"s:f"}, "copies": {"one"}, "expression": {"DISK"}, "account": {"root"}},
		"a number above 0":       {"did": {"s:f"}, "copies": {"1"}, "expression": {"DISK"}, "account": {"root"}, "days": {"-1"}},
		"No RSE matches “NONE”":  {"did": {"s:f"}, "copies": {"1"}, "expression": {"NONE"}, "account": {"root"}},
	} {
		status, page, _ := v.post("/ui/actions/add-rule", form)
		require.GreaterOrEqual(t, status, 400, problem)
		require.Contains(t, page, problem)
		require.Contains(t, page, `value="`+form.Get("expression")+`"`, "what was typed stays")
	}
	for path, problem := range map[string]string{
		"add-rse": "Name is missing", "delete-rule": "Rule is missing", "lead": "Node is missing",
		"set-writes?rse=DISK": "Writes must be one of off, on", "set-state?did=s:f&rse=DISK": "State is missing",
	} {
		status, page, _ := v.post("/ui/actions/"+path, url.Values{})
		require.Equal(t, 400, status, path)
		require.Contains(t, page, problem)
	}
}

// An account that may not have a backup gets a page that says so.
func TestBackupIsForAdmins(t *testing.T) {
	base, root := newCatalogue(t)
	require.NoError(t, root.AddAccount(t.Context(), "joe", "USER", ""))
	require.NoError(t, root.AddIdentity(t.Context(), "joe", client.Identity{Identity: "joe", Type: "USERPASS"}, "long secret"))
	v := newVisitor(t, base)
	v.post("/ui/login", url.Values{"user": {"joe"}, "password": {"long secret"}})
	status, page, _ := v.get("/ui/backup")
	require.Equal(t, 403, status)
	require.Contains(t, page, "<!DOCTYPE")
	require.Contains(t, page, "only root and admins may have a backup")
	_, page, _ = v.get("/ui/accounts/root")
	require.Contains(t, page, "Only root and admins see this list")
	require.NotContains(t, page, "0 files", "what is not known is not nothing")
}

// An admin sees no action that only root may apply, unless a setting allows it.
func TestAdminsSeeWhatTheyMayDo(t *testing.T) {
	base, root := newCatalogue(t, "f")
	require.NoError(t, root.AddAccount(t.Context(), "joe", "USER", ""))
	require.NoError(t, root.AddIdentity(t.Context(), "joe", client.Identity{Identity: "joe", Type: "USERPASS"}, "long secret"))
	require.NoError(t, root.Call(t.Context(), "POST", []string{"accounts", "joe", "attr", "admin"}, map[string]string{"key": "admin", "value": "true"}, nil))
	v := newVisitor(t, base)
	v.post("/ui/login", url.Values{"user": {"joe"}, "password": {"long secret"}})
	_, page, _ := v.get("/ui/dids/s/f")
	require.Contains(t, page, "/ui/actions/set-state")
	require.NotContains(t, page, "/ui/actions/declare-bad")
	_, page, _ = v.get("/ui/bad")
	require.Contains(t, page, "/ui/actions/declare-several-bad", "it may depend on the RSE")
	_, page, _ = v.get("/ui/accounts")
	require.NotContains(t, page, "/ui/actions/add-account")
	require.NoError(t, root.Call(t.Context(), "PUT", []string{"cluster", "settings", "permission/add_bad_dids"}, map[string]string{"value": "admin"}, nil))
	_, page, _ = v.get("/ui/dids/s/f")
	require.Contains(t, page, "/ui/actions/declare-bad")
}

// A form that cannot be read is no wrong password, and one that a proxy made look foreign says why.
func TestFormsThatAreRefused(t *testing.T) {
	base, _ := newCatalogue(t)
	post := func(body, origin string) (int, string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, base+"/ui/login", strings.NewReader(body))
		require.NoError(t, err)
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("Origin", origin)
		answer, err := http.DefaultClient.Do(r)
		require.NoError(t, err)
		defer answer.Body.Close()
		page, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		return answer.StatusCode, string(page)
	}
	status, _ := post("user="+strings.Repeat("x", 3<<20), base)
	require.Equal(t, 413, status)
	status, page := post("user=%zz", base)
	require.Equal(t, 400, status)
	require.Contains(t, page, "%zz")
	status, page = post("user=x", "http://catalogue.example.org")
	require.Equal(t, 403, status)
	require.Contains(t, page, "Host")
}

// A certificate that a proxy has checked logs in at the console too.
func TestLoginWithCertificateOfAProxy(t *testing.T) {
	base := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.CertificateProxies = []string{"127.0.0.1"} }).URLs()[0]
	root, err := client.New(client.Config{URLs: []string{base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(root.Close)
	require.NoError(t, root.AddIdentity(t.Context(), "root", client.Identity{Type: "X509", Identity: "/DC=ch/CN=joe", Email: "a@example.org"}, ""))
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, base+"/ui/login", strings.NewReader("method=certificate"))
	require.NoError(t, err)
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("X-Ssl-Client-Verify", "SUCCESS")
	r.Header.Set("X-Ssl-Client-S-Dn", "/DC=ch/CN=joe/CN=12345")
	answer, err := http.DefaultTransport.RoundTrip(r)
	require.NoError(t, err)
	defer answer.Body.Close()
	require.Equal(t, 303, answer.StatusCode)
	require.NotEmpty(t, answer.Cookies())
}
