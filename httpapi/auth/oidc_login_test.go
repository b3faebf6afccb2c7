package auth

import (
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
)

// site is the URL at which the browsers of these tests reach the API.
const site = "https://catalogue.test"

// issuerLogins is a server whose users log in at an issuer. u1 is joe.
type issuerLogins struct {
	*loginServer
	issuer *testissuer.Issuer
}

func newIssuerLogins(t *testing.T) *issuerLogins {
	t.Helper()
	issuer := testissuer.Start(t)
	ts := newLoginServer(t, func(c *loginConfig) {
		c.Auth.OIDCClients, c.Auth.OIDCLifetime = issuer.ClientFile(site), 12*time.Hour
	})
	ts.Store.Time = time.Now().UnixMicro()
	ts.Store.Fakes = apitest.Fakes{command.TypeOnce: keepAnswer}
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + issuer.URL})
	return &issuerLogins{ts, issuer}
}

// keepAnswer does what the state machine does with a request that changes nothing.
func keepAnswer(tx changes.Tx, at kv.Stamp, payload []byte) ([]byte, error) {
	var once command.Once
	if err := proto.Unmarshal(payload, &once); err != nil {
		return nil, err
	}
	return nil, account.PutAnswer(tx, at.Issuer, once.Key, account.Answer{Fingerprint: once.Fingerprint, Expires: at.Time + once.Window})
}

// begin asks for the address of a login, as Rucio's client does.
func (l *issuerLogins) begin(t *testing.T, headers ...string) string {
	t.Helper()
	return l.ask("/auth/oidc", headers...).Want(t, 200, "").Header().Get("X-Rucio-OIDC-Auth-URL")
}

// ask sends a request without a token.
func (l *issuerLogins) ask(target string, headers ...string) apitest.Answer {
	return l.Do("GET", target, "", func(r *http.Request) {
		r.Header.Del(rucio.HeaderToken)
		for i := 0; i < len(headers); i += 2 {
			r.Header.Set(headers[i], headers[i+1])
		}
	})
}

// fetch asks for the token of a login, as Rucio's client does.
func (l *issuerLogins) fetch(target string) apitest.Answer {
	return l.ask(target, "X-Rucio-Client-Fetch-Token", "True")
}

// browser returns one that reaches the server and the issuer.
func (l *issuerLogins) browser(t *testing.T) *http.Client {
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	return &http.Client{Jar: jar, Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
		if r.URL.Host != "catalogue.test" {
			return http.DefaultTransport.RoundTrip(r)
		}
		recorder := httptest.NewRecorder()
		r.Header.Set("Accept", "text/html,*/*;q=0.8")
		r.RequestURI, r.RemoteAddr = r.URL.RequestURI(), "192.0.2.9:1"
		l.Server.Handler().ServeHTTP(recorder, r)
		answer := recorder.Result()
		answer.Request = r
		return answer, nil
	})}
}

// visit opens a page and returns it.
func visit(t *testing.T, browser *http.Client, address string) (status int, page string, at *url.URL) {
	t.Helper()
	answer, err := browser.Get(address)
	require.NoError(t, err)
	defer answer.Body.Close()
	b := make([]byte, 1<<16)
	n, _ := answer.Body.Read(b)
	return answer.StatusCode, string(b[:n]), answer.Request.URL
}

var codeOnPage, linkOnPage = regexp.MustCompile(`<code>([^<]+)</code>`), regexp.MustCompile(`<a href="([^"]+)">([^<]+)</a>`)

func code(t *testing.T, page string) string {
	t.Helper()
	found := codeOnPage.FindStringSubmatch(page)
	require.NotNil(t, found, page)
	return found[1]
}

// links returns where the links of a page lead to, by their text.
func links(page string) map[string]string {
	all := map[string]string{}
	for _, link := range linkOnPage.FindAllStringSubmatch(page, -1) {
		all[link[2]] = regexp.MustCompile("&amp;").ReplaceAllString(link[1], "&")
	}
	return all
}

func TestLoginByCode(t *testing.T) {
	l := newIssuerLogins(t)
	address := l.begin(t, "X-Rucio-Account", "joe", "X-Rucio-Client-Authorize-Polling", "False")
	require.Contains(t, address, site+"/auth/oidc_redirect?")
	l.fetch(address).Want(t, 401, "CannotAuthenticate")

	status, page, _ := visit(t, l.browser(t), address)
	require.Equal(t, 200, status, page)
	got := l.fetch("/auth/oidc_redirect?"+code(t, page)).Want(t, 200, "")
	token := got.Header().Get(rucio.HeaderToken)
	require.Equal(t, "joe", got.Header().Get(rucio.HeaderAccount))
	whoami := l.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Want(t, 200, "")
	require.Contains(t, whoami.Body.String(), `"joe"`)

	refreshed := l.Do("GET", "/auth/oidc_refresh", "", apitest.Bearing(token)).Want(t, 200, "")
	require.Equal(t, token, refreshed.Header().Get(rucio.HeaderToken))
	ends, err := strconv.ParseInt(refreshed.Header().Get(rucio.HeaderExpires), 10, 64)
	require.NoError(t, err, "Rucio's client reads a number")
	require.InDelta(t, time.Now().Add(12*time.Hour).Unix(), ends, 60)

	for _, secret := range []string{token, code(t, page), testissuer.ClientSecret} {
		require.NotContains(t, l.Logs.String(), secret)
	}
	require.EqualValues(t, 1, apitest.CounterValue(t, l.Registry(), "dapple_http_logins_total", "method", "oidc"))
	l.Command(command.TypeDeleteIdentity, &command.DeleteIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + l.issuer.URL})
	l.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
}

// A client that polls gets its token after the user has agreed, and not before.
func TestLoginByPolling(t *testing.T) {
	l := newIssuerLogins(t)
	address := l.begin(t, "X-Rucio-Client-Authorize-Polling", "True")
	browser := l.browser(t)
	status, page, at := visit(t, browser, address)
	require.Equal(t, 200, status, page)
	require.Equal(t, "/auth/oidc_redirect", at.Path, "the user has to agree")
	require.Contains(t, page, "192.0.2.1", "where the program is")
	l.fetch(address).Want(t, 401, "CannotAuthenticate")

	target := links(page)["I have started it: log in at lab"]
	status, page, _ = visit(t, l.browser(t), target)
	require.Equal(t, 401, status, "another browser has seen no question")
	require.Contains(t, page, "another browser")
	l.fetch(address).Want(t, 401, "CannotAuthenticate")

	status, page, _ = visit(t, browser, target)
	require.Equal(t, 200, status, page)
	require.NotContains(t, page, "<code>")
	token := l.fetch(address).Want(t, 200, "").Header().Get(rucio.HeaderToken)
	l.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Want(t, 200, "")

	l.who.tokens.now = func() time.Time { return time.Now().Add(2 * loginTime) }
	l.fetch(address).Want(t, 401, "CannotAuthenticate")
}

// Without a default, the user chooses among several accounts.
func TestLoginWithSeveralAccounts(t *testing.T) {
	l := newIssuerLogins(t)
	l.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	l.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "ann", Type: "OIDC", Identity: "SUB=u1, ISS=" + l.issuer.URL})
	browser := l.browser(t)
	_, page, _ := visit(t, browser, l.begin(t))
	require.Len(t, links(page), 2, page)
	_, page, _ = visit(t, browser, links(page)["ann"])
	got := l.fetch("/auth/oidc_redirect?"+code(t, page)).Want(t, 200, "")
	require.Equal(t, "ann", got.Header().Get(rucio.HeaderAccount))

	_, page, _ = visit(t, browser, l.begin(t, "X-Rucio-Account", "root"))
	require.Contains(t, page, "SUB=u1, ISS="+l.issuer.URL+" may not act as the account root")
	require.NotContains(t, page, "<code>")
}

// The web console gets its cookie, and the browser goes to the page that the user wanted.
func TestLoginOfTheConsole(t *testing.T) {
	l := newIssuerLogins(t)
	for next, leads := range map[string]string{"/ui/rules?state=STUCK": "/ui/rules?state=STUCK", "https://elsewhere.test/ui/": "", "//elsewhere.test/ui/": ""} {
		browser := l.browser(t)
		browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if r.URL.Path == "/ui/rules" {
				return http.ErrUseLastResponse
			}
			return nil
		}
		answer, err := browser.Get(l.begin(t, "X-Dapple-Console", next))
		require.NoError(t, err)
		answer.Body.Close()
		require.Equal(t, leads, answer.Header.Get("Location"))
		if leads == "" {
			continue
		}
		cookies := answer.Cookies()
		require.Len(t, cookies, 1)
		require.Equal(t, "dapple-console", cookies[0].Name)
		require.True(t, cookies[0].Secure && cookies[0].HttpOnly && cookies[0].SameSite == http.SameSiteLaxMode)
		l.Do("GET", "/accounts/whoami", "", apitest.Bearing(cookies[0].Value)).Want(t, 200, "")
	}
}

func TestRefusedLoginsAtIssuers(t *testing.T) {
	l := newIssuerLogins(t)
	l.issuer.LogIn("stranger", nil)
	_, page, _ := visit(t, l.browser(t), l.begin(t, "X-Dapple-Console", "/ui/rules?state=STUCK"))
	require.Equal(t, map[string]string{"Back to the login page": "/ui/login?next=%2Fui%2Frules%3Fstate%3DSTUCK"}, links(page))
	for reason, c := range map[string]struct {
		user   string
		change jwt.MapClaims
	}{
		"the user said &lt;no&gt;":                 {"", nil},
		"no account has the identity SUB=stranger": {"stranger", nil},
		"another browser":                          {"u1", jwt.MapClaims{"nonce": "other"}},
		"expected audience":                        {"u1", jwt.MapClaims{"aud": "other"}},
		"is for the client &#34;other&#34;":        {"u1", jwt.MapClaims{"aud": []string{"other", testissuer.ClientID}, "azp": "other"}},
		"has no &#39;sub&#39;":                     {"u1", jwt.MapClaims{"sub": nil}},
		"token is expired":                         {"u1", jwt.MapClaims{"exp": 1}},
		"issued by a different provider":           {"u1", jwt.MapClaims{"iss": "https://elsewhere.test"}},
	} {
		t.Run(reason, func(t *testing.T) {
			l.issuer.LogIn(c.user, c.change)
			status, page, _ := visit(t, l.browser(t), l.begin(t))
			require.Equal(t, 401, status, page)
			require.Contains(t, page, reason)
		})
	}
	l.issuer.LogIn("u1", nil)
	l.ask("/auth/oidc", "X-Rucio-Client-Authorize-Auto", "True").Want(t, 401, "CannotAuthenticate")
	refusal := l.ask("/auth/oidc", "X-Rucio-Client-Authorize-Issuer", "other").Want(t, 401, "CannotAuthenticate")
	require.Contains(t, refusal.Body.String(), "only lab")
	for _, wrong := range []string{"", "none", "?", "%00", "AAAA", l.begin(t)[len(site+"/auth/oidc_redirect?"):] + "A"} {
		require.Equal(t, 401, l.ask("/auth/oidc_redirect?"+wrong).Code, wrong)
		require.Equal(t, 401, l.fetch("/auth/oidc_redirect?"+wrong).Code, wrong)
		require.Equal(t, 401, l.ask("/auth/oidc_code?code=1&state="+wrong).Code, wrong)
	}
	newLoginServer(t).Do("GET", "/auth/oidc", "").Want(t, 401, "CannotAuthenticate")
}

// comeBack returns the address to which the issuer sends a browser at the end of a login.
func comeBack(t *testing.T, browser *http.Client, begun string) string {
	t.Helper()
	var address string
	browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if address = r.URL.String(); r.URL.Path == callbackPath {
			return http.ErrUseLastResponse
		}
		return nil
	}
	visit(t, browser, begun)
	browser.CheckRedirect = nil
	require.Contains(t, address, callbackPath)
	return address
}

// No user can send a login that is under way to someone else, nor a text that the page would show as the issuer's.
func TestLoginBelongsToABrowser(t *testing.T) {
	l := newIssuerLogins(t)
	stranger, user := l.browser(t), l.browser(t)
	sent := comeBack(t, stranger, l.begin(t))
	comeBack(t, user, l.begin(t)) // the user's browser has a cookie of its own
	for _, address := range []string{sent, sent + "&error=x&error_description=call+me"} {
		status, page, _ := visit(t, user, address)
		require.Equal(t, 401, status)
		require.Contains(t, page, "another browser")
		require.NotContains(t, page, "call me")
	}
	_, page, _ := visit(t, stranger, sent+"&iss="+url.QueryEscape("https://elsewhere.test"))
	require.Contains(t, page, "another issuer, https://elsewhere.test")
	_, page, _ = visit(t, stranger, sent+"&iss="+url.QueryEscape(l.issuer.URL))
	code(t, page)
}

// A code gives one token, however often it is sent, and none after the tokens of the account were revoked.
func TestCodesEnd(t *testing.T) {
	l := newIssuerLogins(t)
	_, page, _ := visit(t, l.browser(t), l.begin(t))
	fetch := "/auth/oidc_redirect?" + code(t, page)
	l.fetch(fetch).Want(t, 200, "")
	index := l.Store.AppliedIndex()
	require.Contains(t, l.fetch(fetch).Want(t, 401, "CannotAuthenticate").Body.String(), "used already")
	require.Equal(t, index, l.Store.AppliedIndex(), "the log does not grow")

	_, page, _ = visit(t, l.browser(t), l.begin(t))
	l.Command(command.TypeRevokeAccountTokens, &command.RevokeAccountTokens{Account: "joe", Before: endOfTime})
	require.Contains(t, l.fetch("/auth/oidc_redirect?"+code(t, page)).Want(t, 401, "CannotAuthenticate").Body.String(), "revoked")
	_, page, _ = visit(t, l.browser(t), l.begin(t))
	l.fetch("/auth/oidc_redirect?"+code(t, page)).Want(t, 200, "")
}

// A stage of a login is good for nothing else, and not for long.
func TestStagesOfALogin(t *testing.T) {
	l := newIssuerLogins(t)
	text, err := l.who.sealLogin(stageAtIssuer, oidcLogin{Identity: "SUB=u1, ISS=" + l.issuer.URL})
	require.NoError(t, err)
	_, err = l.who.unsealLogin(stageAtIssuer, text)
	require.NoError(t, err)
	l.fetch("/auth/oidc_redirect?"+text).Want(t, 401, "CannotAuthenticate")
	l.Command(command.TypeAddSigningKey, &command.AddSigningKey{Id: "k2", Seed: append(make([]byte, 31), 1)})
	_, err = l.who.unsealLogin(stageAtIssuer, text)
	require.NoError(t, err, "an older key")
	l.who.tokens.now = func() time.Time { return time.Now().Add(loginTime + time.Second) }
	_, err = l.who.unsealLogin(stageAtIssuer, text)
	require.ErrorContains(t, err, "5 minutes")
}

// An issuer that fails holds up no node, and the user learns of it.
func TestLoginAtABrokenIssuer(t *testing.T) {
	l := newIssuerLogins(t)
	client := l.who.clients[0]
	failures := map[string]roundTripper{
		"away": func(r *http.Request) (*http.Response, error) { return nil, os.ErrDeadlineExceeded },
		"being repaired": func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			http.Error(w, "<h1>back soon, "+testissuer.ClientSecret+"</h1>", http.StatusBadGateway)
			return w.Result(), nil
		},
		"confused": func(r *http.Request) (*http.Response, error) {
			w := httptest.NewRecorder()
			w.Header().Set("Content-Type", "application/json")
			_, _ = w.WriteString(`{"status": "back soon"}`)
			return w.Result(), nil
		},
	}
	for what, failure := range failures {
		t.Run(what, func(t *testing.T) {
			client.http.Transport = failure
			status, page, _ := visit(t, l.browser(t), l.begin(t))
			require.Equal(t, 503, status, page)
			require.Contains(t, page, "does not answer")
		})
	}
	require.NotContains(t, l.Logs.String(), testissuer.ClientSecret)
	client.http.Transport, client.secret = nil, "wrong"
	_, page, _ := visit(t, l.browser(t), l.begin(t))
	require.Contains(t, page, "invalid_client")
	require.Contains(t, l.Logs.String(), "--oidc-client-file")

	l.exchangesOf(t, "192.0.2.9", func() {
		status, _, _ := visit(t, l.browser(t), l.begin(t))
		require.Equal(t, 503, status)
	})
	client.issuer.client.Transport = failures["away"]
	client.issuer.provider = nil
	warnings := func() int { return strings.Count(l.Logs.String(), "an OIDC issuer does not answer") }
	before := warnings()
	for range 3 {
		status, page, _ := visit(t, l.browser(t), l.begin(t))
		require.Equal(t, 503, status, page)
	}
	require.Equal(t, before+1, warnings(), "strangers cannot fill the log")
}

// exchangesOf runs a test while a source has as many logins as it may.
func (l *issuerLogins) exchangesOf(t *testing.T, source string, run func()) {
	t.Helper()
	places, err := l.who.exchanges.TryTake(source, maxExchangesPerSource)
	require.NoError(t, err)
	defer places.Release()
	run()
}

func TestFilesOfOIDCClients(t *testing.T) {
	const good = `"issuer": "https://i.test/", "client_id": "c", "redirect_uris": ["https://r.test/auth/oidc_code"]`
	for text, problem := range map[string]string{
		`{"b": {` + good + `}, "a": {` + good + `}}`: "",
		`[]`: "idpsecrets.json",
		`{"a": {"issuer": "i.test", "client_id": "c"}}`:                                                          `"a"`,
		`{"a": {"issuer": "https://i.test/"}}`:                                                                   "client_id",
		`{"a": {"issuer": "https://i.test/", "client_id": "c", "redirect_uris": ["https://r.test/auth/other"]}}`: "/auth/oidc_code",
	} {
		file := filepath.Join(t.TempDir(), "clients")
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		clients, err := newOIDCClients(file, nil)
		if problem != "" {
			require.ErrorContains(t, err, problem)
			continue
		}
		require.NoError(t, err)
		require.Equal(t, "a", clients[0].name)
		names, err := (&Config{OIDCClients: file}).LoginIssuers()
		require.NoError(t, err)
		require.Equal(t, []string{"a", "b"}, names)
	}
	_, err := newOIDCClients("none", nil)
	require.ErrorContains(t, err, "oidc-client-file")
}
