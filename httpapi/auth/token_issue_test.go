package auth

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestInvalidTokens(t *testing.T) {
	ts := newLoginServer(t)
	good := ts.Token("joe")
	parts := strings.Split(good, ".")
	tampered := func(i int, change func(map[string]any)) string {
		raw, err := base64.RawURLEncoding.DecodeString(parts[i])
		require.NoError(t, err)
		var fields map[string]any
		require.NoError(t, json.Unmarshal(raw, &fields))
		change(fields)
		raw, err = json.Marshal(fields)
		require.NoError(t, err)
		other := append([]string(nil), parts...)
		other[i] = base64.RawURLEncoding.EncodeToString(raw)
		return strings.Join(other, ".")
	}
	signed := func(method jwt.SigningMethod, key any, kid string, c *claims) string {
		token := jwt.NewWithClaims(method, c)
		token.Header["kid"] = kid
		text, err := token.SignedString(key)
		require.NoError(t, err)
		return text
	}
	root := func() *claims {
		return &claims{RegisteredClaims: jwt.RegisteredClaims{
			Issuer: tokenIssuer, Subject: "root", ID: "x", ExpiresAt: jwt.NewNumericDate(time.Now().Add(time.Hour)),
			Audience: jwt.ClaimStrings{hex.EncodeToString(apitest.ClusterID[:])},
		}, Identity: "ddmlab", IdentityType: "USERPASS", LogTime: endOfTime}
	}
	key := ed25519.NewKeyFromSeed(make([]byte, 32))
	other := ed25519.NewKeyFromSeed([]byte("00000000000000000000000000000001"))
	changed := func(change func(*claims)) string {
		c := root()
		change(c)
		return signed(jwt.SigningMethodEdDSA, key, "k1", c)
	}
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(changed(func(*claims) {}))).Want(t, 200, "")
	for name, token := range map[string]string{
		"empty":            "",
		"text":             "not-a-token",
		"as Rucio's":       "root-ddmlab-unknown-00000000",
		"dots":             "..",
		"cut":              good[:len(good)-4],
		"no signature":     parts[0] + "." + parts[1] + ".",
		"another account":  tampered(1, func(m map[string]any) { m["sub"] = "root" }),
		"longer":           tampered(1, func(m map[string]any) { m["exp"] = time.Now().Add(48 * time.Hour).Unix() }),
		"algorithm none":   tampered(0, func(m map[string]any) { m["alg"] = "none" }),
		"none, unsigned":   signed(jwt.SigningMethodNone, jwt.UnsafeAllowNoneSignatureType, "k1", root()),
		"symmetric":        signed(jwt.SigningMethodHS256, []byte(key.Public().(ed25519.PublicKey)), "k1", root()),
		"another key":      signed(jwt.SigningMethodEdDSA, other, "k1", root()),
		"unknown key":      signed(jwt.SigningMethodEdDSA, other, "k2", root()),
		"no key":           signed(jwt.SigningMethodEdDSA, key, "", root()),
		"expired":          changed(func(c *claims) { c.ExpiresAt = jwt.NewNumericDate(time.Now().Add(-time.Second)) }),
		"no expiry":        changed(func(c *claims) { c.ExpiresAt = nil }),
		"another cluster":  changed(func(c *claims) { c.Audience = jwt.ClaimStrings{strings.Repeat("00", 16)} }), // with the same keys
		"another issuer":   changed(func(c *claims) { c.Issuer = "other" }),
		"unknown account":  changed(func(c *claims) { c.Subject = "unknown" }),
		"unknown identity": changed(func(c *claims) { c.Identity = "unknown" }),
		"unknown type":     changed(func(c *claims) { c.IdentityType = "NONE" }),
		"not granted":      changed(func(c *claims) { c.IdentityType = "X509" }),
	} {
		t.Run(name, func(t *testing.T) {
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
			ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
		})
	}
	absent := func(r *http.Request) { r.Header.Del(rucio.HeaderToken) }
	ts.Do("GET", "/auth/validate", "", absent).Want(t, 401, "CannotAuthenticate")
	require.Zero(t, ts.Store.Open.Load())
}

func TestATokenEnds(t *testing.T) {
	ts := newLoginServer(t)
	now := time.Now()
	ts.who.tokens.now = func() time.Time { return now }
	token := ts.Token("joe")
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 200, "")
	now = now.Add(time.Hour - 2*time.Second)
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 200, "")
	now = now.Add(3 * time.Second)
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
}

// A change in the catalogue affects a token as soon as it is applied, even a token that was seen
// before.
func TestTokenIsRevokedWithItsAccount(t *testing.T) {
	suspended, active := "SUSPENDED", "ACTIVE"
	removal := &command.DeleteIdentity{Account: "joe", Type: "USERPASS", Identity: "ddmlab"}
	addition := &command.AddIdentity{Account: "joe", Type: "USERPASS", Identity: "ddmlab", PasswordHash: apitest.HashOfSecret()}
	tests := map[string]func(ts *loginServer){
		"account suspended": func(ts *loginServer) {
			ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "joe", Status: &suspended})
		},
		"account deleted": func(ts *loginServer) {
			ts.Command(command.TypeDeleteAccount, &command.DeleteAccount{Name: "joe"})
		},
		"identity taken away": func(ts *loginServer) { ts.Command(command.TypeDeleteIdentity, removal) },
		"identity added again": func(ts *loginServer) {
			ts.Command(command.TypeDeleteIdentity, removal)
			ts.Command(command.TypeDeleteIdentity, &command.DeleteIdentity{Account: "root", Type: "USERPASS", Identity: "ddmlab"})
			ts.Command(command.TypeAddIdentity, addition)
		},
		"tokens revoked": func(ts *loginServer) {
			ts.Command(command.TypeRevokeAccountTokens, &command.RevokeAccountTokens{Account: "joe", Before: endOfTime})
		},
	}
	for name, change := range tests {
		t.Run(name, func(t *testing.T) {
			ts := newLoginServer(t)
			token := ts.Token("joe")
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 200, "")
			change(ts)
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
		})
	}
	ts := newLoginServer(t)
	token := ts.Token("joe")
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "joe", Status: &suspended})
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "joe", Status: &active})
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 200, "")
}

func TestRevoke(t *testing.T) {
	ts := newLoginServer(t)
	joe, second, root := ts.Token("joe"), ts.Token("joe"), ts.Token("root")
	valid := func(token string, status int) {
		t.Helper()
		require.Equal(t, status, ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Code)
	}
	// One's own, one of them.
	got := ts.Do("POST", "/auth/revoke", `{"token":"`+joe+`"}`, apitest.Bearing(joe)).Want(t, 200, "")
	require.Contains(t, got.Header().Get("Set-Cookie"), "dapple-session")
	valid(joe, 401)
	valid(second, 200)
	// Not another's.
	ts.Do("POST", "/auth/revoke", `{"token":"`+root+`"}`, apitest.Bearing(second)).Want(t, 401, "AccessDenied")
	ts.Do("POST", "/auth/revoke", `{"account":"root"}`, apitest.Bearing(second)).Want(t, 401, "AccessDenied")
	valid(root, 200)
	// Root may; and who logs in afterwards has a good token.
	ts.Do("POST", "/auth/revoke", `{"account":"joe"}`, apitest.Bearing(root)).Want(t, 200, "")
	valid(second, 401)
	valid(ts.Token("joe"), 200)
	valid(root, 200)

	for body, class := range map[string]string{
		`{}`: "ValueError", `{"token":"x"}`: "ValueError", `{"token":7}`: "InvalidObject", `{"account":["joe"]}`: "InvalidObject",
		`{"token":"` + root + `","account":"joe"}`: "ValueError", `[]`: "TypeError", `{`: "ValueError", `{"token":null}`: "ValueError",
	} {
		ts.Do("POST", "/auth/revoke", body, apitest.Bearing(root)).Want(t, 400, class)
	}
	ts.Do("POST", "/auth/revoke", `{"account":"unknown"}`, apitest.Bearing(root)).Want(t, 404, "AccountNotFound")
}

func TestANewSigningKey(t *testing.T) {
	ts := newLoginServer(t)
	old := ts.Token("joe")
	ts.Command(command.TypeAddSigningKey, &command.AddSigningKey{Id: "k2", Seed: []byte("00000000000000000000000000000002")})
	fresh := ts.Token("joe")
	for _, token := range []string{old, fresh} {
		ts.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 200, "")
	}
	parsed, _, err := jwt.NewParser().ParseUnverified(fresh, &claims{})
	require.NoError(t, err)
	require.Equal(t, "k2", parsed.Header["kid"], "the newest key signs")
}

// A node that lags behind the one that gave the token gets to its index first, even where it does
// not have the key yet.
func TestNodeCatchesUpToTheToken(t *testing.T) {
	ahead := newLoginServer(t)
	ahead.Store.Advance(100)
	token := ahead.Token("joe")

	behind := newEmptyLoginServer(t, func(c *loginConfig) { c.Limits.Wait = time.Minute })
	done := make(chan apitest.Answer)
	go func() { done <- behind.Do("GET", "/auth/validate", "", apitest.Bearing(token)) }()
	behind.Store.AwaitWaiter(t)
	behind.Store.Adopt(ahead.Store)
	got := <-done
	got.Want(t, 200, "")
	index, err := strconv.Atoi(got.Header().Get("X-Dapple-Index"))
	require.NoError(t, err)
	require.GreaterOrEqual(t, index, 100)

	late := newEmptyLoginServer(t, func(c *loginConfig) { c.Limits.Wait = 20 * time.Millisecond })
	late.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 503, "ResourceTemporaryUnavailable")
}

// A token of another cluster, which a client has kept, names an index that may never come here: it
// is refused at once.
func TestATokenOfAnotherCluster(t *testing.T) {
	theirs := newLoginServer(t, func(c *loginConfig) { c.ClusterID = func() ([16]byte, bool) { return [16]byte{7}, true } })
	theirs.Command(command.TypeAddSigningKey, &command.AddSigningKey{Id: "k7", Seed: []byte("00000000000000000000000000000007")})
	theirs.Store.Advance(theirs.Store.AppliedIndex() + 1000)
	token := theirs.Token("root")
	ours := newLoginServer(t)
	ours.Do("GET", "/auth/validate", "", apitest.Bearing(token)).Want(t, 401, "CannotAuthenticate")
}

func TestTokenCacheIsBounded(t *testing.T) {
	tokens, err := newTokens(nil, time.Hour)
	require.NoError(t, err)
	now := time.Now()
	tokens.now = func() time.Time { return now }
	for i := range 2 * tokenCacheSize {
		expires := now.Add(time.Hour)
		if i%2 == 0 {
			expires = now.Add(-time.Hour)
		}
		text := strconv.Itoa(i)
		tokens.cache.Add(text, &claims{RegisteredClaims: jwt.RegisteredClaims{ExpiresAt: jwt.NewNumericDate(expires)}})
		require.LessOrEqual(t, tokens.cache.Len(), tokenCacheSize)
		require.Equal(t, i%2 == 1, tokens.cachedClaims(text) != nil, "an expired one is not given out")
	}
}

// forgedToken says that it is of this cluster, of an index far ahead, and signed with a key that
// the node does not know.
func forgedToken(t *testing.T) string {
	t.Helper()
	token := jwt.NewWithClaims(jwt.SigningMethodEdDSA, &claims{RegisteredClaims: jwt.RegisteredClaims{
		Issuer: tokenIssuer, Subject: "root", ID: "x", Audience: jwt.ClaimStrings{hex.EncodeToString(apitest.ClusterID[:])},
		ExpiresAt: jwt.NewNumericDate(time.Now().Add(time.Hour)),
	}, Index: 1 << 60})
	token.Header["kid"] = "k9"
	text, err := token.SignedString(ed25519.NewKeyFromSeed([]byte("00000000000000000000000000000009")))
	require.NoError(t, err)
	return text
}

// The key of a token may be on its way: its client waits, for a while.
func TestATokenOfAnUnknownKey(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Limits.Wait = 20 * time.Millisecond })
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(forgedToken(t))).Want(t, 503, "ResourceTemporaryUnavailable")
}

// Whether a token stands is asked of the state that the request has waited for.
func TestRevocationIsCheckedAfterTheWait(t *testing.T) {
	ahead := newLoginServer(t)
	behind := newLoginServer(t, func(c *loginConfig) { c.Limits.Wait = time.Hour })
	joe := behind.Token("joe")
	ahead.Command(command.TypeRevokeAccountTokens, &command.RevokeAccountTokens{Account: "joe", Before: endOfTime})
	ahead.Store.Advance(100)
	done := make(chan apitest.Answer)
	go func() {
		done <- behind.Do("GET", "/accounts/whoami", "", apitest.Bearing(joe), apitest.Header("X-Dapple-Min-Index", "100"))
	}()
	behind.Store.AwaitWaiter(t)
	behind.Store.Adopt(ahead.Store)
	require.Equal(t, http.StatusUnauthorized, (<-done).Code)
}
