package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// A login goes on while its tokens are renewed, and ends a week after it began.
func TestRenewedLogin(t *testing.T) {
	ts := newLoginServer(t)
	began := time.Now().Truncate(time.Second)
	now := began
	ts.who.tokens.now = func() time.Time { return now }
	first := ts.Token("joe")
	last := first
	renew := func() string {
		got := ts.Do("GET", "/auth/renew", "", apitest.Bearing(last)).Want(t, 200, "")
		require.Equal(t, "joe", got.Header().Get("X-Rucio-Auth-Account"))
		last = got.Header().Get(rucio.HeaderToken)
		return got.Header().Get(rucio.HeaderExpires)
	}
	require.Equal(t, rucio.FormatTime(now.Add(time.Hour).UnixMicro()), renew())
	require.Equal(t, first, last, "nothing is gained yet")
	for now.Before(began.Add(7*24*time.Hour - time.Hour)) {
		now = now.Add(30 * time.Minute)
		require.Equal(t, rucio.FormatTime(now.Add(time.Hour).UnixMicro()), renew())
	}
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(first)).Want(t, 401, "CannotAuthenticate")
	now = now.Add(30 * time.Minute)
	before := last
	require.Equal(t, rucio.FormatTime(began.Add(7*24*time.Hour).UnixMicro()), renew())
	require.Equal(t, before, last)
	now = began.Add(7 * 24 * time.Hour)
	ts.Do("GET", "/auth/renew", "", apitest.Bearing(last)).Want(t, 401, "CannotAuthenticate")
	ts.Do("POST", "/auth/revoke", `{"token":"`+first+`"}`, apitest.Bearing(ts.Token("joe"))).Want(t, 400, "ValueError")
}

// Revoking any token in a chain of renewals invalidates all tokens of the chain.
func TestRenewedTokensEndTogether(t *testing.T) {
	for name, end := range map[string]func(ts *loginServer, first, last string){
		"the last revoked": func(ts *loginServer, _, last string) {
			ts.Do("POST", "/auth/revoke", `{"token":"`+last+`"}`, apitest.Bearing(last)).Want(t, 200, "")
		},
		"the first revoked": func(ts *loginServer, first, last string) {
			ts.Do("POST", "/auth/revoke", `{"token":"`+first+`"}`, apitest.Bearing(last)).Want(t, 200, "")
			ts.Store.Time += (2 * time.Hour).Microseconds()
			other := ts.Token("joe") // its revocation deletes those of tokens that have ended
			ts.Do("POST", "/auth/revoke", `{"token":"`+other+`"}`, apitest.Bearing(other)).Want(t, 200, "")
		},
		"the first revoked after its end": func(ts *loginServer, first, last string) {
			later := ts.who.tokens.now().Add(45 * time.Minute)
			ts.who.tokens.now = func() time.Time { return later }
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(first)).Want(t, 401, "CannotAuthenticate")
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(last)).Want(t, 200, "")
			ts.Do("POST", "/auth/revoke", `{"token":"`+first+`"}`, apitest.Bearing(last)).Want(t, 200, "")
		},
		"another password": func(ts *loginServer, _, _ string) {
			ts.Command(command.TypeSetPassword, &command.SetPassword{Identity: "ddmlab", PasswordHash: apitest.HashOfSecret()})
		},
		"no signing key": func(ts *loginServer, _, _ string) {
			ts.Command(command.TypeAddSigningKey, &command.AddSigningKey{Id: "k2", Seed: make([]byte, 32)})
			ts.Command(command.TypeDeleteSigningKey, &command.DeleteSigningKey{Id: "k1"})
		},
	} {
		t.Run(name, func(t *testing.T) {
			ts := newLoginServer(t)
			now := time.UnixMicro(ts.Store.Time)
			ts.who.tokens.now = func() time.Time { return now }
			first := ts.Token("joe")
			now = now.Add(30 * time.Minute)
			last := ts.Do("GET", "/auth/renew", "", apitest.Bearing(first)).Want(t, 200, "").Header().Get(rucio.HeaderToken)
			require.NotEqual(t, first, last)
			end(ts, first, last)
			ts.Do("GET", "/auth/renew", "", apitest.Bearing(last)).Want(t, 401, "CannotAuthenticate")
			ts.Do("GET", "/auth/validate", "", apitest.Bearing(first)).Want(t, 401, "CannotAuthenticate")
		})
	}
}
