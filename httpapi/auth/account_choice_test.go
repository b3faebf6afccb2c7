package auth

import (
	"net/http"
	"net/netip"
	"testing"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// sharedIdentity is granted to eve and joe, without a default unless one is named.
func (ts *loginServer) sharedIdentity(kind, identity string, defaults ...string) {
	ts.T.Helper()
	for _, account := range []string{"eve", "joe"} {
		add := &command.AddIdentity{Account: account, Type: kind, Identity: identity}
		if kind == "USERPASS" {
			add.PasswordHash = apitest.HashOfSecret()
		}
		for _, name := range defaults {
			add.Default = add.Default || name == account
		}
		ts.Command(command.TypeAddIdentity, add)
	}
}

// choiceServer has eve and joe, and can be reached by user name, certificate and OIDC token; login
// logs in as identity "x" of a kind.
func choiceServer(t *testing.T) (ts *loginServer, login map[string]func(account string, more ...apitest.Option) apitest.Answer, issuer string) {
	t.Helper()
	url, issue, key := oidcServer(t)
	ts = newLoginServer(t, func(c *loginConfig) {
		c.Auth.OIDC = map[string]string{url: "rucio"}
		c.CertificateProxies = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
	})
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	ask := func(path string, account string, with ...apitest.Option) apitest.Answer {
		if account != "" {
			with = append(with, apitest.Header("X-Rucio-Account", account))
		}
		return ts.Do("GET", path, "", with...)
	}
	certificate := func(path string) func(string, ...apitest.Option) apitest.Answer {
		return func(account string, more ...apitest.Option) apitest.Answer {
			return ask(path, account, append([]apitest.Option{apitest.Header("X-Ssl-Client-S-Dn", "/CN=x"), apitest.Header("X-Ssl-Client-Verify", "SUCCESS")}, more...)...)
		}
	}
	token := issue(jwt.MapClaims{"sub": "x"}, key)
	return ts, map[string]func(string, ...apitest.Option) apitest.Answer{
		"userpass": func(account string, more ...apitest.Option) apitest.Answer {
			return ask("/auth/userpass", account, append([]apitest.Option{apitest.Credentials("", "x", "secret")}, more...)...)
		},
		"x509":       certificate("/auth/x509"),
		"x509 webui": certificate("/auth/x509/webui"),
		"x509 proxy": certificate("/auth/x509_proxy"),
		"OIDC": func(account string, more ...apitest.Option) apitest.Answer {
			return ask("/auth/validate", account, append([]apitest.Option{apitest.Bearing(token)}, more...)...)
		},
	}, url
}

// grantAll grants the identities of choiceServer to eve and joe.
func (ts *loginServer) grantAll(issuer string, defaults ...string) {
	ts.T.Helper()
	ts.sharedIdentity("USERPASS", "x", defaults...)
	ts.sharedIdentity("X509", "/CN=x", defaults...)
	ts.sharedIdentity("OIDC", "SUB=x, ISS="+issuer, defaults...)
}

func TestSeveralAccountsAndNoDefault(t *testing.T) {
	ts, logins, issuer := choiceServer(t)
	ts.grantAll(issuer)
	index := ts.Store.AppliedIndex()
	for how, login := range logins {
		t.Run(how, func(t *testing.T) {
			got := login("").Want(t, 206, "")
			require.Equal(t, edge.TypeBytes, got.Header().Get("Content-Type"))
			require.Equal(t, `["eve", "joe"]`, got.Body.String())
			require.Equal(t, "eve,joe", got.Raw("X-Rucio-Auth-Accounts"))
			require.Equal(t, "no-store", got.Header().Get("Cache-Control"))
			require.Empty(t, got.Header().Get(rucio.HeaderToken))
			require.Empty(t, got.Header().Get(rucio.HeaderAccount))
			login("joe").Want(t, 200, "")
			refused := login("root").Want(t, 401, "CannotAuthenticate")
			require.Empty(t, refused.Header()["X-Rucio-Auth-Accounts"])
			require.NotContains(t, refused.Body.String(), "eve")
		})
	}
	require.Equal(t, index, ts.Store.AppliedIndex())
	require.EqualValues(t, 4, apitest.CounterValue(t, ts.Registry(), "dapple_http_logins_total", "outcome", "undecided"))
}

func TestSeveralAccountsAndADefault(t *testing.T) {
	for name, defaults := range map[string][]string{"one": {"joe"}, "several: the one granted first": {"eve", "joe"}} {
		t.Run(name, func(t *testing.T) {
			ts, logins, issuer := choiceServer(t)
			ts.grantAll(issuer, defaults...)
			for how, login := range logins {
				got := login("").Want(t, 200, "")
				if how == "OIDC" {
					require.Contains(t, got.Body.String(), `"account": "`+defaults[0]+`"`)
					continue
				}
				require.Equal(t, defaults[0], got.Header().Get(rucio.HeaderAccount), how)
			}
		})
	}
}

// Accounts without login are not offered. If the default account is suspended, the login fails
// instead of choosing another one.
func TestSuspendedAccountsAreNotOffered(t *testing.T) {
	suspended := "SUSPENDED"
	suspend := func(ts *loginServer, account string) {
		ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: account, Status: &suspended})
	}
	for _, defaults := range [][]string{nil, {"joe"}} {
		ts, logins, issuer := choiceServer(t)
		ts.grantAll(issuer, defaults...)
		suspend(ts, "joe")
		status, class := 200, ""
		if defaults != nil {
			status, class = 401, "CannotAuthenticate"
		}
		for _, login := range logins {
			login("").Want(t, status, class)
		}
		suspend(ts, "eve")
		for _, login := range logins {
			got := login("").Want(t, 401, "CannotAuthenticate")
			require.Empty(t, got.Header()["X-Rucio-Auth-Accounts"])
		}
	}
}

// Only clients with the right password learn which accounts they may choose.
func TestAWrongPasswordLearnsNothing(t *testing.T) {
	ts, _, issuer := choiceServer(t)
	ts.grantAll(issuer)
	wrong := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "x", "wrong")).Want(t, 401, "CannotAuthenticate")
	unknown := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "unknown", "wrong")).Want(t, 401, "CannotAuthenticate")
	require.Equal(t, unknown.Body.String(), wrong.Body.String())
	require.Empty(t, wrong.Header()["X-Rucio-Auth-Accounts"])
	require.NotContains(t, wrong.Body.String(), "eve")
	for _, headers := range []apitest.Option{apitest.Header("X-Ssl-Client-S-Dn", "/CN=x"), apitest.Header("X-Ssl-Client-Verify", "SUCCESS")} {
		stranger := func(r *http.Request) { r.RemoteAddr = "198.51.100.7:1" }
		got := ts.Do("GET", "/auth/x509_proxy", "", headers, stranger).Want(t, 401, "CannotAuthenticate")
		require.Contains(t, got.Body.String(), "Cannot get DN")
		require.Empty(t, got.Header()["X-Rucio-Auth-Accounts"])
	}
}

// Only wrong passwords count as failures. A request without an account to choose does not, so it
// does not slow down the user.
func TestChoicesAreNoFailures(t *testing.T) {
	ts, logins, issuer := choiceServer(t)
	ts.grantAll(issuer)
	ts.who.loginLimit.burst = 1
	for range 3 {
		logins["userpass"]("").Want(t, 206, "")
	}
	logins["userpass"]("eve").Want(t, 200, "")
}

// A token of OpenID Connect comes with every request: reads are answered as a login is, writes are
// refused, for 206 would look like success.
func TestWritesOfAnUndecidedIdentity(t *testing.T) {
	url, issue, key := oidcServer(t)
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.OIDC = map[string]string{url: "rucio"} })
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "eve", Type: "USER"})
	ts.sharedIdentity("OIDC", "SUB=u1, ISS="+url)
	token := apitest.Bearing(issue(jwt.MapClaims{"iat": 1}, key))
	index := ts.Store.AppliedIndex()
	for _, request := range [][2]string{{"GET", "/accounts/whoami"}, {"GET", "/dids/s/n"}, {"POST", "/replicas/list"}, {"POST", "/replicas/list"}} {
		got := ts.Do(request[0], request[1], `{}`, token).Want(t, 206, "")
		require.Equal(t, []any{"eve", "joe"}, got.Value(t), request[1])
	}
	for _, request := range [][2]string{{"POST", "/replicas"}, {"DELETE", "/accounts/joe"}, {"PUT", "/replicas"}, {"POST", "/auth/revoke"}} {
		got := ts.Do(request[0], request[1], `{}`, token).Want(t, 401, "CannotAuthenticate")
		require.Equal(t, "eve,joe", got.Raw("X-Rucio-Auth-Accounts"))
		require.Contains(t, got.Body.String(), "eve, joe")
	}
	require.Equal(t, index, ts.Store.AppliedIndex())

	// A token that was revoked for an account learns nothing of it.
	ts.Command(command.TypeRevokeAccountTokens, &command.RevokeAccountTokens{Account: "eve", Before: endOfTime})
	got := ts.Do("GET", "/accounts/whoami", "", token).Want(t, 200, "")
	require.Contains(t, got.Body.String(), `"joe"`)
	require.NotContains(t, got.Body.String(), "eve")
}
