package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// countedTransport counts what an issuer is asked.
type countedTransport struct {
	keys atomic.Int64
	base http.RoundTripper
}

func (c *countedTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/keys") {
		c.keys.Add(1)
	}
	return c.base.RoundTrip(r)
}

// Forged tokens, with unknown keys or with known ones, do not make the node fetch the issuer's keys
// each time.
func TestForgedTokensDoNotFetchKeysEachTime(t *testing.T) {
	url, issue, key := oidcServer(t)
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.OIDC = map[string]string{url: "rucio"} })
	counted := &countedTransport{base: http.DefaultTransport}
	ts.who.issuers[url].client.Transport.(*issuerTransport).base = counted
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + url})
	forger, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	forge := func(i int) string {
		token := jwt.NewWithClaims(jwt.SigningMethodES256, jwt.MapClaims{"iss": url, "sub": "u1", "aud": "rucio", "exp": 1 << 33})
		token.Header["kid"] = strconv.Itoa(i)
		text, err := token.SignedString(forger)
		require.NoError(t, err)
		return text
	}
	for i := range 200 {
		ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(forge(i))).Want(t, 401, "CannotAuthenticate")
	}
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(issue(nil, key))).Want(t, 200, "")
	require.LessOrEqual(t, counted.keys.Load(), int64(20), "4, and one in 10 s of a slow test")
	require.NotZero(t, apitest.CounterValue(t, ts.Registry(), "dapple_http_limit_refusals_total", "limit", "oidc_keys"))
}

// An issuer that is asked too often and has never answered is not asked at all.
func TestIssuerThatNeverAnswered(t *testing.T) {
	asked := 0
	transport := newIssuerTransport(func() {})
	transport.base = roundTripper(func(*http.Request) (*http.Response, error) {
		asked++
		return &http.Response{StatusCode: 500, Body: io.NopCloser(strings.NewReader(""))}, nil
	})
	for range 50 {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://issuer/keys", nil)
		require.NoError(t, err)
		if response, err := transport.RoundTrip(request); err == nil {
			require.NoError(t, response.Body.Close())
		}
	}
	require.LessOrEqual(t, asked, 20)
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// An issuer that withdraws a key publishes the others, and no token with an unknown one needs to come
// for that to count.
func TestWithdrawnKeysLoseTheirTrust(t *testing.T) {
	url, issue, key := oidcServer(t)
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.OIDC = map[string]string{url: "rucio"} })
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + url})
	issuer := ts.who.issuers[url]
	transport := issuer.client.Transport.(*issuerTransport)
	var passed time.Duration
	now := func() time.Time { return time.Now().Add(passed) }
	issuer.now, transport.now = now, now
	working, keys := transport.base, `{"keys": []}`
	state := "working"
	transport.base = roundTripper(func(r *http.Request) (*http.Response, error) {
		switch {
		case state == "working" || state == "withdrawn" && !strings.HasSuffix(r.URL.Path, "/keys"):
			return working.RoundTrip(r)
		case state == "withdrawn":
			return &http.Response{StatusCode: 200, Body: io.NopCloser(strings.NewReader(keys))}, nil
		case state == "confused":
			return &http.Response{StatusCode: 200, Body: io.NopCloser(strings.NewReader(`{"status": "back soon"}`))}, nil
		case state == "repaired":
			return &http.Response{StatusCode: 200, Body: io.NopCloser(strings.NewReader("<html>back soon</html>"))}, nil
		}
		return nil, errors.New("no route to host")
	})
	whoami := func() apitest.Answer { return ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(issue(nil, key))) }
	forgetFetches := func() { // the limit on questions has a clock of its own
		for _, known := range transport.responses {
			known.fetches = rate.NewLimiter(rate.Inf, 1)
		}
	}
	whoami().Want(t, 200, "")
	forgetFetches()
	for _, state = range []string{"away", "repaired", "confused"} {
		passed += 7 * time.Hour
		whoami().Want(t, 200, "")
	}
	passed += keysStale
	whoami().Want(t, 503, "ResourceTemporaryUnavailable")
	state, passed = "working", passed+time.Hour
	whoami().Want(t, 200, "")
	state = "withdrawn"
	whoami().Want(t, 200, "")
	passed += 6 * time.Hour
	whoami().Want(t, 401, "CannotAuthenticate")
}

func TestAudiencesAndScopes(t *testing.T) {
	url, issue, key := oidcServer(t)
	const anywhere = "https://wlcg.cern.ch/jwt/v1/any"
	ts := newLoginServer(t, func(c *loginConfig) {
		c.Auth.OIDC, c.Auth.OIDCScopes = map[string]string{url: "rucio," + anywhere}, []string{"openid", "profile"}
	})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + url})
	for _, c := range []struct {
		audience any
		scope    string
		status   int
	}{
		{"rucio", "openid profile", 200},
		{anywhere, "offline_access profile openid", 200},
		{[]string{"other", "rucio"}, "openid profile", 200},
		{"other", "openid profile", 401},
		{"rucio", "openid", 401},
		{"rucio", "", 401},
		{anywhere, "storage.read:/", 401},
	} {
		token := issue(jwt.MapClaims{"aud": c.audience, "scope": c.scope}, key)
		require.Equal(t, c.status, ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Code, "%v %s", c.audience, c.scope)
	}
}
