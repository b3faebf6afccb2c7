package issuer

import (
	"encoding/json"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// clientSecret needs escaping in a Basic header.
const clientSecret = "a secret: 100% +&="

// page is a response after all redirects.
type page struct {
	status int
	url    *url.URL
	header http.Header
	body   string
}

// send makes a request. headers are names and values in turn.
func send(t *testing.T, client *http.Client, method, address, body string, headers ...string) page {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
	require.NoError(t, err)
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := client.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	return page{response.StatusCode, response.Request.URL, response.Header, string(text)}
}

func get(t *testing.T, address string, headers ...string) page {
	t.Helper()
	return send(t, http.DefaultClient, http.MethodGet, address, "", headers...)
}

// start runs the provider and a node whose root has the provider's user id2. It returns the node's URL.
func start(t *testing.T) string {
	t.Helper()
	provider := httptest.NewUnstartedServer(nil)
	t.Cleanup(provider.Close)
	issuer, file := "http://"+provider.Listener.Addr().String()+"/", filepath.Join(t.TempDir(), "idpsecrets.json")
	api := testcluster.Start(t, 1, func(cfg *node.Config) {
		callback := cfg.HTTPAdvertise + "/auth/oidc_code"
		clients := map[string]*storage.Client{"catalogue": storage.WebClient("catalogue", clientSecret, callback)}
		provider.Config.Handler = exampleop.SetupServer(issuer, storage.NewStorageWithClients(storage.NewUserStore(issuer), clients), nil, false)
		text, err := json.Marshal(map[string]any{"lab": map[string]any{
			"issuer": issuer, "client_id": "catalogue", "client_secret": clientSecret, "redirect_uris": []string{callback},
		}})
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(file, text, 0o600))
		cfg.Auth.OIDCClients, cfg.Auth.OIDCScopes = file, []string{"openid", "profile"}
	}).URLs()[0]
	provider.Start()
	root := get(t, api+"/auth/userpass", "X-Rucio-Account", "root", "X-Rucio-Username", testcluster.User, "X-Rucio-Password", testcluster.Password)
	added := send(t, http.DefaultClient, http.MethodPost, api+"/accounts/root/identities",
		`{"identity": "SUB=id2, ISS=`+issuer+`", "authtype": "OIDC", "email": "root@example.org"}`, "X-Rucio-Auth-Token", root.header.Get("X-Rucio-Auth-Token"))
	require.Equal(t, http.StatusCreated, added.status, added.body)
	return api
}

// logIn opens the address of a login in a new browser, and fills in the provider's form.
func logIn(t *testing.T, address, user string) (*http.Client, page) {
	t.Helper()
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	browser := &http.Client{Jar: jar}
	form := send(t, browser, http.MethodGet, address, "", "Accept", "text/html")
	if link := regexp.MustCompile(`href="([^"]+)">I have started it`).FindStringSubmatch(form.body); link != nil {
		form = send(t, browser, http.MethodGet, html.UnescapeString(link[1]), "")
	}
	require.Equal(t, "/login/username", form.url.Path, form.body)
	fields := url.Values{"id": {form.url.Query().Get("authRequestID")}, "username": {user}, "password": {"verysecure"}}
	return browser, send(t, browser, http.MethodPost, form.url.String(), fields.Encode(), "Content-Type", "application/x-www-form-urlencoded", "Accept", "text/html")
}

func TestBrowserLogin(t *testing.T) {
	api := start(t)
	begin := func(t *testing.T, headers ...string) string {
		return get(t, api+"/auth/oidc", headers...).header.Get("X-Rucio-OIDC-Auth-URL")
	}
	requireRoot := func(t *testing.T, address string) {
		fetched := get(t, address, "X-Rucio-Client-Fetch-Token", "True")
		require.Equal(t, http.StatusOK, fetched.status, fetched.body)
		require.Contains(t, get(t, api+"/accounts/whoami", "X-Rucio-Auth-Token", fetched.header.Get("X-Rucio-Auth-Token")).body, `"root"`)
	}
	t.Run("code", func(t *testing.T) {
		browser, done := logIn(t, begin(t), "test-user2")
		code := regexp.MustCompile(`<code>([^<]+)</code>`).FindStringSubmatch(done.body)
		require.NotNil(t, code, done.body)
		requireRoot(t, api+"/auth/oidc_redirect?"+code[1])
		reloaded := send(t, browser, http.MethodGet, done.url.String(), "")
		require.Equal(t, http.StatusUnauthorized, reloaded.status)
		require.Contains(t, reloaded.body, "no longer accepts this login")
	})
	t.Run("polling", func(t *testing.T) {
		address := begin(t, "X-Rucio-Client-Authorize-Polling", "True")
		_, done := logIn(t, address, "test-user2")
		require.Equal(t, http.StatusOK, done.status, done.body)
		requireRoot(t, address)
	})
	t.Run("console", func(t *testing.T) {
		_, done := logIn(t, begin(t, "X-Dapple-Console", "/ui/rules"), "test-user2")
		require.Equal(t, http.StatusOK, done.status, done.body)
		require.Equal(t, "/ui/rules", done.url.Path)
	})
	t.Run("user without an account", func(t *testing.T) {
		_, done := logIn(t, begin(t), "test-user@127.0.0.1")
		require.Equal(t, http.StatusUnauthorized, done.status)
		require.Contains(t, done.body, "no account has the identity SUB=id1")
	})
}
