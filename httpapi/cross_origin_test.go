package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestPreflightOfLogins(t *testing.T) {
	ts := newAuthServer(t)
	browser := func(r *http.Request) {
		r.Header.Del(rucio.HeaderToken)
		r.Header.Set("Origin", "https://ui.example.org")
		r.Header.Set("Access-Control-Request-Method", "GET")
		r.Header.Set("Access-Control-Request-Headers", "x-rucio-account,x-rucio-password")
	}
	for _, path := range []string{"userpass", "x509", "x509/webui", "x509_proxy", "validate", "revoke"} {
		got := ts.Do("OPTIONS", "/auth/"+path, "", browser).Want(t, 200, "")
		for name, want := range map[string]string{
			"Access-Control-Allow-Origin": "https://ui.example.org", "Access-Control-Allow-Headers": "x-rucio-account,x-rucio-password",
			"Access-Control-Allow-Methods": "*", "Access-Control-Allow-Credentials": "true",
			"Access-Control-Expose-Headers": "X-Rucio-Auth-Token, X-Rucio-Auth-Token-Expires, X-Rucio-Auth-Account, X-Rucio-Auth-Accounts",
		} {
			require.Equal(t, want, got.Header().Get(name), "%s: %s", path, name)
		}
		require.Empty(t, got.Body.String())
	}
	plain := ts.Do("OPTIONS", "/auth/userpass", "").Want(t, 200, "")
	require.Empty(t, plain.Header()["Access-Control-Allow-Origin"])
	// The answer itself is for the configured origins: there are none.
	got := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("root", "ddmlab", "secret"), apitest.Header("Origin", "https://ui.example.org")).Want(t, 200, "")
	require.Empty(t, got.Header()["Access-Control-Allow-Origin"])
}

func TestCrossOrigin(t *testing.T) {
	ts := newTestServer(t, func(c *Config) {
		c.CORSOrigins = []string{"https://ui.example.org", "https://*.labs.example.org:8443"}
	})
	ask := func(method, path, origin string, preflight bool) apitest.Answer {
		return ts.Do(method, path, "", apitest.Header("Origin", origin), func(r *http.Request) {
			if preflight {
				r.Header.Del(rucio.HeaderToken)
				r.Header.Set("Access-Control-Request-Method", "DELETE")
				r.Header.Set("Access-Control-Request-Headers", "x-rucio-auth-token")
			}
		})
	}
	for _, origin := range []string{"https://ui.example.org", "https://a.labs.example.org:8443"} {
		for path, status := range map[string]int{"/ping": 200, "/nowhere": 404, "/accounts/": 200} {
			got := ask("GET", path, origin, false)
			require.Equal(t, status, got.Code)
			require.Equal(t, origin, got.Header().Get("Access-Control-Allow-Origin"), path)
			require.Equal(t, "true", got.Header().Get("Access-Control-Allow-Credentials"))
			require.Contains(t, got.Header().Values("Vary"), "Origin")
			exposed := strings.Join(got.Header().Values("Access-Control-Expose-Headers"), ", ")
			for _, name := range []string{"X-Rucio-Auth-Token", "X-Rucio-Auth-Accounts", "X-Dapple-Next", "X-Request-Id"} {
				require.Contains(t, exposed, name)
			}
		}
		for _, path := range []string{"/replicas", "/auth/userpass", "/dids/s/n"} {
			got := ask("OPTIONS", path, origin, true)
			require.Equal(t, 200, got.Code)
			require.Equal(t, origin, got.Header().Get("Access-Control-Allow-Origin"))
			require.Equal(t, "DELETE", got.Header().Get("Access-Control-Allow-Methods"))
			require.Equal(t, "x-rucio-auth-token", got.Header().Get("Access-Control-Allow-Headers"))
		}
	}
	for _, origin := range []string{"https://evil.example.org", "http://ui.example.org", "https://ui.example.org.evil.net", "null"} {
		require.Empty(t, ask("GET", "/ping", origin, false).Header().Get("Access-Control-Allow-Origin"), origin)
		require.Empty(t, ask("OPTIONS", "/auth/userpass", origin, true).Header().Get("Access-Control-Allow-Origin"), origin)
	}
	anyOrigin := newTestServer(t, func(c *Config) { c.CORSOrigins = []string{"*"} })
	got := anyOrigin.Do("GET", "/ping", "", apitest.Header("Origin", "https://evil.example.org")).Want(t, 200, "")
	require.Equal(t, "*", got.Header().Get("Access-Control-Allow-Origin"))
	require.Empty(t, got.Header().Get("Access-Control-Allow-Credentials"), "any page, without the reader's cookies and certificate")
}
