package auth

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/time/rate"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// issuerProfile describes how one kind of issuer differs from others.
type issuerProfile struct {
	url       string
	discovery map[string]any // beside the issuer and its endpoints
	method    jwt.SigningMethod
	claims    jwt.MapClaims // of a bearer token, beside iss, sub, iat and exp
	scopes    []string      // for --oidc-scope
	granted   string        // the scope in the response to a code
	keysMoved string        // where the keys redirect to, if they do
	onlyPost  bool          // the client's secret must be in the form
}

func issuerProfiles() map[string]issuerProfile {
	const algorithms, methods = "id_token_signing_alg_values_supported", "token_endpoint_auth_methods_supported"
	usual, rs256 := []string{"openid", "profile"}, map[string]any{algorithms: []string{"RS256"}}
	return map[string]issuerProfile{
		"WLCG with minimal discovery": {
			url: "https://wlcg.test/cms", method: jwt.SigningMethodES256, scopes: usual,
			claims: jwt.MapClaims{"wlcg.ver": "1.0", "aud": "https://wlcg.cern.ch/jwt/v1/any", "scope": "openid profile storage.read:/", "wlcg.groups": []string{"/cms"}},
		},
		"WLCG with RS256 for ID tokens": {
			url: "https://iam.test/", discovery: rs256, method: jwt.SigningMethodES256, scopes: usual,
			claims: jwt.MapClaims{"wlcg.ver": "1.0", "aud": []string{"rucio"}, "scope": "openid profile"},
		},
		"Keycloak": {
			url: "https://keycloak.test/realms/lab", method: jwt.SigningMethodRS256, scopes: usual, granted: "openid email profile",
			discovery: map[string]any{algorithms: []string{"PS384", "RS256", "HS256", "ES256"}, methods: []string{"private_key_jwt", "client_secret_basic", "client_secret_post"}},
			claims:    jwt.MapClaims{"typ": "Bearer", "aud": []string{"rucio", "account"}, "azp": "cli", "nbf": 0, "scope": "openid email profile"},
		},
		"Entra 2.0": {
			url: "https://entra.test/72f988bf/v2.0", discovery: rs256, method: jwt.SigningMethodRS256, scopes: usual, granted: "profile email",
			claims: jwt.MapClaims{"ver": "2.0", "aud": "rucio", "azp": "cli", "scp": "openid profile access_as_user"},
		},
		"Entra 1.0 with too many groups": {
			url: "https://sts.entra.test/72f988bf/", discovery: rs256, method: jwt.SigningMethodRS256, scopes: []string{"user_impersonation"},
			claims: jwt.MapClaims{
				"ver": "1.0", "aud": "rucio", "scp": "user_impersonation",
				"_claim_names": map[string]string{"groups": "src1"}, "_claim_sources": map[string]any{"src1": map[string]string{"endpoint": "https://graph.test/groups"}},
			},
		},
		// Google's access tokens are opaque, so clients send ID tokens, which have no scopes.
		"Google": {
			url: "https://accounts.google.com", discovery: rs256, method: jwt.SigningMethodRS256,
			granted: "openid https://www.googleapis.com/auth/userinfo.profile", claims: jwt.MapClaims{"aud": "rucio", "azp": "cli"},
		},
		"Google without a scheme": {
			url: "https://accounts.google.com", discovery: rs256, method: jwt.SigningMethodRS256, claims: jwt.MapClaims{"iss": "accounts.google.com", "aud": "rucio"},
		},
		"IdentityServer": {
			url: "https://identity.test", discovery: rs256, method: jwt.SigningMethodRS256, scopes: usual, claims: jwt.MapClaims{"aud": "rucio", "scope": usual},
		},
		"ORCID": {
			url: "https://orcid.test", discovery: map[string]any{methods: []string{"client_secret_post"}}, method: jwt.SigningMethodRS256,
			onlyPost: true, claims: jwt.MapClaims{"aud": "rucio"},
		},
		"keys behind a redirect": {
			url: "https://moved.test", method: jwt.SigningMethodRS256, keysMoved: "https://static.test/jwks", claims: jwt.MapClaims{"aud": "rucio"},
		},
	}
}

// profiledIssuer answers as its profile says. It is a transport, so no request leaves the process.
type profiledIssuer struct {
	issuerProfile
	t     *testing.T
	rsa   *rsa.PrivateKey
	ecdsa *ecdsa.PrivateKey
}

func newProfiledIssuer(t *testing.T) profiledIssuer {
	t.Helper()
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	ecdsaKey, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	return profiledIssuer{issuerProfile: issuerProfiles()["Keycloak"], t: t, rsa: rsaKey, ecdsa: ecdsaKey}
}

// sign returns a token of the user u1. A claim that is nil is left out.
func (p *profiledIssuer) sign(changes ...jwt.MapClaims) string {
	claims := jwt.MapClaims{"iss": p.url, "sub": "u1", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}
	for _, change := range changes {
		maps.Copy(claims, change)
	}
	maps.DeleteFunc(claims, func(_ string, value any) bool { return value == nil })
	token := jwt.NewWithClaims(p.method, claims)
	token.Header["kid"] = p.method.Alg()
	text, err := token.SignedString(map[string]any{"RS256": p.rsa, "ES256": p.ecdsa, "HS256": p.rsa.N.Bytes()}[p.method.Alg()])
	require.NoError(p.t, err)
	return text
}

func (p *profiledIssuer) keys() any {
	encode := base64.RawURLEncoding.EncodeToString
	point, _ := p.ecdsa.PublicKey.Bytes() // the key is valid
	return map[string]any{"keys": []map[string]string{
		{"kid": "encryption", "kty": "RSA", "use": "enc", "alg": "RSA-OAEP", "n": encode(p.rsa.N.Bytes()), "e": "AQAB"},
		{"kid": "RS256", "kty": "RSA", "use": "sig", "n": encode(p.rsa.N.Bytes()), "e": "AQAB"},
		{"kid": "ES256", "kty": "EC", "crv": "P-256", "x": encode(point[1:33]), "y": encode(point[33:])},
	}}
}

func (p *profiledIssuer) RoundTrip(r *http.Request) (*http.Response, error) {
	w, base := httptest.NewRecorder(), strings.TrimSuffix(p.url, "/")
	w.Header().Set("Content-Type", "application/json")
	var body any
	switch address := r.URL.String(); {
	case address == base+"/.well-known/openid-configuration":
		discovery := map[string]any{"issuer": p.url, "jwks_uri": base + "/keys", "authorization_endpoint": base + "/authorize", "token_endpoint": base + "/token"}
		maps.Copy(discovery, p.discovery)
		body = discovery
	case address == base+"/keys" && p.keysMoved != "":
		http.Redirect(w, r, p.keysMoved, http.StatusFound)
	case address == base+"/keys", address == p.keysMoved:
		body = p.keys()
	case address == base+"/token":
		_, secret, _ := r.BasicAuth()
		if p.onlyPost {
			secret = r.PostFormValue("client_secret")
		}
		body = map[string]string{ // the test passes the nonce as the code
			"access_token": "opaque", "token_type": "Bearer", "scope": p.granted,
			"id_token": p.sign(jwt.MapClaims{"aud": "catalogue", "azp": "catalogue", "nonce": r.PostFormValue("code")}),
		}
		if secret != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
			body = map[string]string{"error": "invalid_client"}
		}
	default:
		w.WriteHeader(http.StatusNotFound)
	}
	err := json.NewEncoder(w).Encode(body)
	return w.Result(), err
}

// serve returns a server that trusts the issuer under a URL. u1 is joe.
func (p *profiledIssuer) serve(t *testing.T, configured string, scopes []string) *issuerLogins {
	t.Helper()
	file := filepath.Join(t.TempDir(), "clients")
	entry := `{"lab": {"issuer": "` + configured + `", "client_id": "catalogue", "client_secret": "secret", "redirect_uris": ["` + site + callbackPath + `"]}}`
	require.NoError(t, os.WriteFile(file, []byte(entry), 0o600))
	ts := newLoginServer(t, func(c *loginConfig) {
		c.Auth.OIDC, c.Auth.OIDCScopes, c.Auth.OIDCClients = map[string]string{configured: "rucio,https://wlcg.cern.ch/jwt/v1/any"}, scopes, file
	})
	ts.who.clients[0].http.Transport = p
	for _, issuer := range []*oidcIssuer{ts.who.issuers[configured], ts.who.clients[0].issuer} {
		issuer.client.Transport.(*issuerTransport).base = p
	}
	ts.Store.Time = time.Now().UnixMicro()
	for _, subject := range []string{"u1", ""} {
		ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "OIDC", Identity: "SUB=" + subject + ", ISS=" + p.url})
	}
	return &issuerLogins{loginServer: ts}
}

func (l *issuerLogins) whoami(token string) apitest.Answer {
	return l.Do("GET", "/accounts/whoami", "", apitest.Bearing(token))
}

func TestKnownIssuers(t *testing.T) {
	keys := newProfiledIssuer(t)
	for name, profile := range issuerProfiles() {
		issuer := keys
		issuer.issuerProfile = profile
		t.Run(name+"/token", func(t *testing.T) {
			l := issuer.serve(t, issuer.url, issuer.scopes)
			require.Contains(t, l.whoami(issuer.sign(issuer.claims)).Want(t, 200, "").Body.String(), `"joe"`)
			refusals := map[string]jwt.MapClaims{"has no 'sub'": {"sub": nil}, "audience": {"aud": "other"}}
			if issuer.scopes != nil {
				refusals["scopes"] = jwt.MapClaims{"scope": nil, "scp": []string{"email"}}
			}
			for reason, change := range refusals {
				require.Contains(t, l.whoami(issuer.sign(issuer.claims, change)).Want(t, 401, "CannotAuthenticate").Body.String(), reason)
			}
			symmetric := issuer
			symmetric.method = jwt.SigningMethodHS256
			l.whoami(symmetric.sign(issuer.claims)).Want(t, 401, "CannotAuthenticate")
		})
		t.Run(name+"/browser", func(t *testing.T) {
			l := issuer.serve(t, issuer.url, []string{"openid", "profile"})
			leaving := l.ask(l.begin(t)).Want(t, 303, "").Header()
			target, err := url.Parse(leaving.Get("Location"))
			require.NoError(t, err)
			cookie, _, _ := strings.Cut(leaving.Get("Set-Cookie"), ";")
			back := url.Values{"state": {target.Query().Get("state")}, "code": {target.Query().Get("nonce")}}
			require.Contains(t, l.ask(callbackPath+"?"+back.Encode(), "Cookie", cookie).Want(t, 200, "").Body.String(), "You are logged in")
		})
	}
}

func TestKeysAreNotFetchedOverHTTPAfterARedirect(t *testing.T) {
	issuer := newProfiledIssuer(t)
	issuer.keysMoved = "http://static.test/jwks"
	refusal := issuer.serve(t, issuer.url, nil).whoami(issuer.sign(issuer.claims)).Want(t, 401, "CannotAuthenticate")
	require.Contains(t, refusal.Body.String(), "from https to http")
}

func TestIssuerWithAWrongFinalSlash(t *testing.T) {
	issuer := newProfiledIssuer(t)
	l := issuer.serve(t, issuer.url+"/", nil)
	for range 2 { // the second login does not ask the issuer
		require.Contains(t, l.ask(l.begin(t)).Body.String(), "calls itself "+issuer.url+":")
	}
}

// Requests during an outage do not prolong the trust in the keys.
func TestKeysOfAnUnreachableIssuerExpire(t *testing.T) {
	issuer := newProfiledIssuer(t)
	l := issuer.serve(t, issuer.url, nil)
	trusted, token := l.who.issuers[issuer.url], issuer.sign(issuer.claims)
	transport, now := trusted.client.Transport.(*issuerTransport), time.Now()
	trusted.now = func() time.Time { return now }
	transport.now = trusted.now
	l.whoami(token).Want(t, 200, "")
	for _, known := range transport.responses {
		known.fetches = rate.NewLimiter(rate.Inf, 1)
	}
	transport.base = roundTripper(func(*http.Request) (*http.Response, error) { return nil, errors.New("no route to host") })
	for range 47 {
		now = now.Add(time.Hour)
		l.whoami(token).Want(t, 200, "")
	}
	now = now.Add(time.Hour)
	l.whoami(token).Want(t, 503, "ResourceTemporaryUnavailable")
}
