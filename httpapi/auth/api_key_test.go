package auth

import (
	"crypto/sha256"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const joesKey = "dapple_joe_ABCDEFGHIJKLMNOPQRSTUVWXYZ"

func newKeyServer(t *testing.T) *loginServer {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.LoginFailures, c.Auth.LoginInterval = 2, time.Hour })
	ts.AddUsers()
	ts.Store.Time = time.Now().UnixMicro()
	return ts
}

// addKey gives joe a key that lasts for 90 minutes.
func (ts *loginServer) addKey(name, key string, readOnly bool) {
	digest := sha256.Sum256([]byte(key))
	ts.CommandAs("joe", command.TypeAddAPIKey, &command.AddAPIKey{
		Name: name, Digest: digest[:], Lifetime: 5400, ReadOnly: readOnly, Identity: "joes", PasswordHash: apitest.HashOfSecret(),
	})
}

func (ts *loginServer) askWith(token string) apitest.Answer {
	return ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(token))
}

func (ts *loginServer) logInJoe(secret string) apitest.Answer {
	return ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "joe", secret))
}

func TestAddAPIKey(t *testing.T) {
	ts := newKeyServer(t)
	joe, path := apitest.Bearing(ts.Token("joe")), "/accounts/joe/api-keys/"
	const body = `{"password": "secret"}`
	for _, bad := range []string{
		`"readonly": true`, `"read_only": "yes"`, `"lifetime": 0`, `"lifetime": -1`, `"lifetime": 1.5`, `"lifetime": "30d"`, `"lifetime": 31622401`,
		`"digest": ""`, `"digest": "abcd"`, `"digest": 1`, `"dry_run": true`,
	} {
		require.Equal(t, 400, ts.Do("POST", path+"ci", `{"password": "secret", `+bad+`}`, joe).Code, bad)
	}
	before := ts.Store.Index
	for _, bad := range []string{"", "[]", "{}", "null"} {
		require.Equal(t, 400, ts.Do("POST", path+"ci", bad, joe).Code, bad)
	}
	for _, bad := range []string{"ci?read_only=true", "a%20b", joesKey} {
		ts.Do("POST", path+bad, body, joe).Want(t, 400, "ValueError")
	}
	ts.Do("DELETE", path+joesKey, "", joe).Want(t, 400, "ValueError")
	ts.Do("POST", path+"ci", `{"password": "wrong"}`, joe).Want(t, 401, "AccessDenied")
	ts.Do("POST", path+"ci", body, apitest.Bearing(ts.Token("root"))).Want(t, 401, "AccessDenied")
	require.Equal(t, before, ts.Store.Index)

	made := ts.Do("POST", path+"ci", body, joe).Want(t, 201, "").Value(t).(map[string]any)
	require.Regexp(t, `^dapple_joe_[A-Z2-7]{26,}$`, made["key"])
	require.EqualValues(t, 90*86400, made["lifetime"])
	ts.Do("POST", path+"ci", body, joe).Want(t, 409, "Duplicate")
	ts.Do("GET", "/accounts/whoami", "", apitest.Bearing(""), apitest.Header("Authorization", fmt.Sprint("Bearer ", made["key"]))).Want(t, 200, "")
	ts.Do("POST", path+"child", body, apitest.Bearing(made["key"].(string))).Want(t, 401, "AccessDenied")

	ts.Do("POST", path+"new", `{"password": "wrong"}`, joe).Want(t, 401, "AccessDenied")
	ts.Do("POST", path+"new", body, joe).Want(t, 429, "ResourceTemporaryUnavailable")
}

func TestAPIKeyNeedsItsFeatureLevel(t *testing.T) {
	ts := newLoginServer(t)
	ts.Do("POST", "/accounts/joe/api-keys/ci", `{"password": "secret"}`, apitest.Bearing(ts.Token("joe"))).Want(t, 503, "ResourceTemporaryUnavailable")
}

func TestAPIKeyExpiresWithItsTokens(t *testing.T) {
	ts := newKeyServer(t)
	ts.addKey("ci", joesKey, false)
	renew := func(token string) string {
		return ts.Do("GET", "/auth/renew", "", apitest.Bearing(token)).Want(t, 200, "").Header().Get(rucio.HeaderToken)
	}
	after := func(d time.Duration) { ts.who.tokens.now = func() time.Time { return time.Now().Add(d) } }
	first := ts.logInJoe(joesKey).Header().Get(rucio.HeaderToken)
	after(50 * time.Minute)
	require.Equal(t, joesKey, renew(joesKey))
	all := []string{joesKey, renew(first), ts.logInJoe(joesKey).Header().Get(rucio.HeaderToken)}
	after(80 * time.Minute)
	for _, token := range all {
		ts.askWith(token).Want(t, 200, "")
		ts.Do("POST", "/auth/revoke", `{"account": "joe"}`, apitest.Bearing(token)).Want(t, 401, "AccessDenied")
	}
	after(95 * time.Minute)
	ts.Store.Time += (95 * time.Minute).Microseconds()
	ts.addKey("next", joesKey+"2", false)
	for _, token := range all {
		require.Regexp(t, "the (token|API key) has expired", ts.askWith(token).Want(t, 401, "CannotAuthenticate").Body.String())
		require.Contains(t, ts.logInJoe(joesKey).Want(t, 401, "CannotAuthenticate").Body.String(), "the API key has expired")
	}
}

func TestRevokedAPIKeyEndsItsTokens(t *testing.T) {
	ts := newKeyServer(t)
	ts.addKey("ci", joesKey, false)
	token := ts.logInJoe(joesKey).Header().Get(rucio.HeaderToken)
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "joe", Status: new("SUSPENDED")})
	ts.askWith(joesKey).Want(t, 401, "CannotAuthenticate")
	ts.logInJoe(joesKey).Want(t, 401, "CannotAuthenticate")
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "joe", Status: new("ACTIVE")})
	ts.askWith(joesKey).Want(t, 200, "")
	ts.askWith(token).Want(t, 200, "")

	// The same key returns with fewer rights. Neither the cache nor a token may keep the old rights.
	ts.Command(command.TypeDeleteAPIKey, &command.DeleteAPIKey{Account: "joe", Name: "ci"})
	ts.Store.Time++
	ts.addKey("ci", joesKey, true)
	ts.askWith(token).Want(t, 401, "CannotAuthenticate")
	revoke := func(token string) apitest.Answer {
		return ts.Do("POST", "/auth/revoke", `{"token": "`+token+`"}`, apitest.Bearing(joesKey))
	}
	ts.addKey("other", joesKey+"2", true)
	revoke(joesKey+"2").Want(t, 401, "AccessDenied")
	revoke(ts.Token("joe")).Want(t, 401, "AccessDenied")
	revoke(joesKey+"3").Want(t, 400, "ValueError")

	token = ts.logInJoe(joesKey).Header().Get(rucio.HeaderToken)
	revoke(token).Want(t, 200, "")
	ts.askWith(token).Want(t, 401, "CannotAuthenticate")
	revoke(joesKey).Want(t, 200, "")
	ts.askWith(joesKey).Want(t, 401, "CannotAuthenticate")
	ts.askWith(joesKey+"2").Want(t, 200, "")
}

func TestKeysAndPasswordsDoNotLockEachOtherOut(t *testing.T) {
	ts := newKeyServer(t)
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "USERPASS", Identity: "joe", PasswordHash: apitest.HashOfSecret()})
	ts.addKey("ci", joesKey, false)
	for _, status := range []int{401, 401, 429} {
		require.Equal(t, status, ts.logInJoe(joesKey+"2").Code)
	}
	ts.logInJoe(joesKey).Want(t, 200, "")
	ts.logInJoe("secret").Want(t, 200, "")
	ts.Do("GET", "/auth/userpass", "", apitest.Credentials("root", "joe", joesKey)).Want(t, 401, "CannotAuthenticate")
	ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "ddmlab", joesKey)).Want(t, 401, "CannotAuthenticate")
}

func TestUnknownAPIKeyWithoutALeader(t *testing.T) {
	ts := newKeyServer(t)
	const password = joesKey + "2"
	ts.Do("PUT", "/identities/joe/userpass", "", apitest.Credentials("", "joe", password), apitest.Bearing(ts.Token("root"))).Want(t, 201, "")
	ts.logInJoe(password).Want(t, 200, "")
	ts.addKey("ci", joesKey, false)
	ts.Freshness.Change(func(f *apitest.Freshness) { f.Err, f.Alone = apitest.Fault(command.CodeNoLeader), true })
	defer ts.Freshness.Change(func(f *apitest.Freshness) { f.Err = nil }) // ends the wait for a recovery
	ts.logInJoe(password).Want(t, 200, "")
	const ownState = "/accounts/whoami?consistency=local"
	ts.Do("GET", ownState, "", apitest.Bearing(joesKey)).Want(t, 200, "")
	require.Equal(t, 503, ts.Do("GET", ownState, "", apitest.Bearing(joesKey+"3")).Code)
	require.Equal(t, 503, ts.logInJoe(joesKey+"3").Code)
}

func TestNewAPIKeyWritesAtALaggingNode(t *testing.T) {
	ahead, behind := newKeyServer(t), newKeyServer(t)
	ahead.addKey("ci", joesKey, false)
	behind.Freshness.Change(func(f *apitest.Freshness) { f.Index = ahead.Store.Index })
	status := make(chan int)
	go func() { status <- behind.Do("POST", "/replicas", "", apitest.Bearing(joesKey)).Code }()
	behind.Store.AwaitWaiter(t)
	behind.Store.Adopt(ahead.Store)
	require.Equal(t, 200, <-status)
}
