package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testissuer"
)

// oidcServer is an issuer with one key.
func oidcServer(t *testing.T) (url string, issue func(change jwt.MapClaims, key *ecdsa.PrivateKey) string, key *ecdsa.PrivateKey) {
	t.Helper()
	issuer := testissuer.Start(t)
	return issuer.URL, issuer.Sign, issuer.Key
}

func TestOIDCTokens(t *testing.T) {
	url, issue, key := oidcServer(t)
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.OIDC = map[string]string{url: "rucio", "http://127.0.0.1:1": "rucio"} })
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + url})
	good := issue(nil, key)
	for what, with := range map[string]apitest.Option{"Rucio's header": apitest.Bearing(good), "the standard one": func(r *http.Request) {
		r.Header.Del(rucio.HeaderToken)
		r.Header.Set("Authorization", "Bearer "+good)
	}} {
		t.Run(what, func(t *testing.T) {
			got := ts.Do("GET", "/accounts/whoami", "", with)
			require.Contains(t, got.Want(t, 200, "").Body.String(), `"joe"`)
		})
	}
	other, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	unsigned, err := jwt.NewWithClaims(jwt.SigningMethodNone, jwt.MapClaims{"iss": url, "sub": "u1", "aud": "rucio", "exp": time.Now().Add(time.Hour).Unix()}).
		SignedString(jwt.UnsafeAllowNoneSignatureType)
	require.NoError(t, err)
	for what, c := range map[string]struct{ token, reason string }{
		"expired":          {issue(jwt.MapClaims{"exp": time.Now().Add(-time.Minute).Unix()}, key), "expired"},
		"another issuer":   {issue(jwt.MapClaims{"iss": "https://elsewhere"}, key), "not trusted"},
		"another audience": {issue(jwt.MapClaims{"aud": "other"}, key), "audience"},
		"another key":      {issue(nil, other), "signature"},
		"no signature":     {unsigned, "none"},
		"unknown":          {issue(jwt.MapClaims{"sub": "u2"}, key), "no account has the identity"},
	} {
		t.Run(what, func(t *testing.T) {
			got := ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(c.token)).Want(t, 401, "CannotAuthenticate")
			require.Contains(t, got.Body.String(), c.reason)
		})
	}
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(good), apitest.Header("X-Rucio-Account", "root")).Want(t, 401, "CannotAuthenticate")
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(issue(jwt.MapClaims{"iss": "http://127.0.0.1:1"}, key))).Want(t, 503, "ResourceTemporaryUnavailable")
	for range 2 { // the second is not even asked for
		ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(issue(jwt.MapClaims{"iss": "http://127.0.0.1:1"}, key))).Want(t, 503, "ResourceTemporaryUnavailable")
	}
	require.NotContains(t, ts.Logs.String(), good)
}

// A token of another issuer is refused after it was revoked, alone or with all tokens of its
// account. So is a token that claims to be issued in the future, since it would be newer than a
// revocation.
func TestOIDCTokensAreRevoked(t *testing.T) {
	url, issue, key := oidcServer(t)
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.OIDC = map[string]string{url: "rucio"} })
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "ann", Type: "USER"})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=u1, ISS=" + url})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "ann", Type: "OIDC", Identity: "SUB=u2, ISS=" + url})
	later := func(d time.Duration) jwt.MapClaims { return jwt.MapClaims{"iat": time.Now().Add(d).Unix()} }
	whoami := func(token string, status int) {
		t.Helper()
		require.Equal(t, status, ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Code)
	}
	whoami(issue(later(5*time.Second), key), 200)
	whoami(issue(later(2*time.Minute), key), 401)
	whoami(issue(jwt.MapClaims{"nbf": time.Now().Add(2 * time.Minute).Unix()}, key), 401)
	whoami(issue(jwt.MapClaims{"iat": nil}, key), 401)

	one, two := issue(jwt.MapClaims{"jti": "1"}, key), issue(jwt.MapClaims{"jti": "2"}, key)
	anns := issue(jwt.MapClaims{"sub": "u2"}, key)
	ts.Do("POST", "/auth/revoke", `{"token":"`+one+`"}`, apitest.Bearing(anns)).Want(t, 401, "AccessDenied")
	whoami(one, 200)
	ts.Do("POST", "/auth/revoke", `{"token":"`+one+`"}`, apitest.Bearing(two)).Want(t, 200, "")
	whoami(one, 401)
	whoami(two, 200)
	whoami(one[:strings.LastIndexByte(one, '.')]+two[strings.LastIndexByte(two, '.'):], 401)
	ts.Do("POST", "/auth/revoke", `{"token":"`+two[:len(two)-9]+`"}`, apitest.Bearing(two)).Want(t, 400, "ValueError")

	ts.Store.Time = time.Now().UnixMicro()
	ahead := issue(later(20*time.Second), key)
	whoami(ahead, 200)
	ts.Do("POST", "/auth/revoke", `{"account":"joe"}`, apitest.Bearing(two)).Want(t, 200, "")
	whoami(two, 401)
	whoami(ahead, 401)
	whoami(anns, 200)
}
