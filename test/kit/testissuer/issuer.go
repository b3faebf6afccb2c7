// Package testissuer runs an OpenID Connect issuer for tests.
package testissuer

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"
	"golang.org/x/oauth2"
)

// The client that is registered at each issuer.
const (
	ClientID     = "catalogue"
	ClientSecret = "the client's secret"
)

// Issuer has one key, one client and one user, who is logged in already.
type Issuer struct {
	URL string
	Key *ecdsa.PrivateKey

	t    testing.TB
	file string // of its clients
	mu   sync.Mutex
	// user is the subject of the next login, "" for one who refuses.
	user string
	// change is merged into the claims of ID tokens.
	change jwt.MapClaims
	// codes has the requests for authorization whose code was not used yet.
	codes map[string]url.Values
}

// Start starts an issuer with the user u1. It stops at the end of the test.
func Start(t testing.TB) *Issuer {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	i := &Issuer{t: t, file: filepath.Join(t.TempDir(), "idpsecrets.json"), Key: key, user: "u1", codes: map[string]url.Values{}}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /.well-known/openid-configuration", i.configuration)
	mux.HandleFunc("GET /keys", i.keys)
	mux.HandleFunc("GET /authorize", i.authorize)
	mux.HandleFunc("POST /token", i.token)
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	i.URL = server.URL
	return i
}

// LogIn chooses who logs in next, "" for a user who refuses, and what the ID token says otherwise.
func (i *Issuer) LogIn(user string, change jwt.MapClaims) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.user, i.change = user, change
}

// ClientFile writes a file of clients as Rucio has it, with this issuer as "lab", and returns its path,
// which is always the same. The issuer sends browsers back to the node with the URL of the last call.
func (i *Issuer) ClientFile(node string) string {
	i.t.Helper()
	text, err := json.Marshal(map[string]any{"lab": map[string]any{
		"issuer": i.URL, "client_id": ClientID, "client_secret": ClientSecret,
		"redirect_uris": []string{node + "/auth/oidc_token", node + "/auth/oidc_code"}, "SCIM": map[string]string{"client_id": "other"},
	}})
	require.NoError(i.t, err)
	require.NoError(i.t, os.WriteFile(i.file, text, 0o600))
	return i.file
}

// Sign returns a token for the audience rucio, with other claims where change has them.
func (i *Issuer) Sign(change jwt.MapClaims, key *ecdsa.PrivateKey) string {
	claims := jwt.MapClaims{"iss": i.URL, "sub": "u1", "aud": "rucio", "exp": time.Now().Add(time.Hour).Unix(), "iat": time.Now().Unix()}
	maps.Copy(claims, change)
	token := jwt.NewWithClaims(jwt.SigningMethodES256, claims)
	token.Header["kid"] = "1"
	text, err := token.SignedString(key)
	require.NoError(i.t, err)
	return text
}

func answer(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value)
}

func (i *Issuer) configuration(w http.ResponseWriter, _ *http.Request) {
	answer(w, http.StatusOK, map[string]any{
		"issuer": i.URL, "jwks_uri": i.URL + "/keys", "authorization_endpoint": i.URL + "/authorize", "token_endpoint": i.URL + "/token",
		"id_token_signing_alg_values_supported": []string{"ES256"},
	})
}

func (i *Issuer) keys(w http.ResponseWriter, _ *http.Request) {
	public, err := i.Key.PublicKey.ECDH()
	if err != nil {
		answer(w, http.StatusInternalServerError, nil)
		return
	}
	point, encode := public.Bytes(), base64.RawURLEncoding.EncodeToString
	answer(w, http.StatusOK, map[string]any{"keys": []any{map[string]string{
		"kty": "EC", "crv": "P-256", "kid": "1", "alg": "ES256", "use": "sig", "x": encode(point[1:33]), "y": encode(point[33:]),
	}}})
}

// authorize sends the browser back at once.
func (i *Issuer) authorize(w http.ResponseWriter, r *http.Request) {
	asked := r.URL.Query()
	if asked.Get("client_id") != ClientID || asked.Get("response_type") != "code" || asked.Get("code_challenge_method") != "S256" {
		http.Error(w, "not a request of the client", http.StatusBadRequest)
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	back := url.Values{"state": {asked.Get("state")}}
	if i.user == "" {
		back.Set("error", "access_denied")
		back.Set("error_description", "the user said <no>")
	} else {
		code := rand.Text()
		i.codes[code] = asked
		back.Set("code", code)
	}
	http.Redirect(w, r, asked.Get("redirect_uri")+"?"+back.Encode(), http.StatusFound)
}

// token exchanges a code, once.
func (i *Issuer) token(w http.ResponseWriter, r *http.Request) {
	id, secret, _ := r.BasicAuth()
	if secret, _ = url.QueryUnescape(secret); id != ClientID || secret != ClientSecret {
		answer(w, http.StatusUnauthorized, map[string]string{"error": "invalid_client"})
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	asked := i.codes[r.PostFormValue("code")]
	delete(i.codes, r.PostFormValue("code"))
	if asked == nil || asked.Get("redirect_uri") != r.PostFormValue("redirect_uri") ||
		asked.Get("code_challenge") != oauth2.S256ChallengeFromVerifier(r.PostFormValue("code_verifier")) {
		answer(w, http.StatusBadRequest, map[string]string{"error": "invalid_grant"})
		return
	}
	claims := jwt.MapClaims{"sub": i.user, "aud": ClientID, "nonce": asked.Get("nonce")}
	maps.Copy(claims, i.change)
	answer(w, http.StatusOK, map[string]any{
		"access_token": "opaque", "token_type": "Bearer", "expires_in": 3600, "scope": asked.Get("scope"), "id_token": i.Sign(claims, i.Key),
	})
}
