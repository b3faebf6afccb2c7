package auth

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestLogin(t *testing.T) {
	ts := newLoginServer(t)
	got := ts.Do("GET", "/auth/userpass", "", apitest.Credentials("joe", "ddmlab", "secret")).Want(t, 200, "")
	require.Equal(t, "application/octet-stream", got.Header().Get("Content-Type"))
	require.Equal(t, "joe", got.Header().Get(rucio.HeaderAccount))
	require.Equal(t, "no-store", got.Header().Get("Cache-Control"))
	require.Empty(t, got.Body.String())
	expires, err := time.Parse(rucio.TimeLayout, got.Header().Get(rucio.HeaderExpires))
	require.NoError(t, err)
	require.WithinDuration(t, time.Now().Add(time.Hour), expires, time.Minute)

	valid := ts.Do("GET", "/auth/validate", "", apitest.Bearing(" "+got.Header().Get(rucio.HeaderToken)+" ")).Want(t, 200, "")
	require.Equal(t, "application/octet-stream", valid.Header().Get("Content-Type"))
	require.JSONEq(t, `{"account":"joe","identity":"ddmlab","lifetime":"`+got.Header().Get(rucio.HeaderExpires)+
		`","audience":null,"authz_scope":null,"vo":"def"}`, valid.Body.String())

	// Without a named account, it is the identity's first.
	got = ts.Do("GET", "/auth/userpass", "", apitest.Credentials("", "ddmlab", "secret")).Want(t, 200, "")
	require.Equal(t, "root", got.Header().Get(rucio.HeaderAccount))
	require.EqualValues(t, 2, apitest.CounterValue(t, ts.Registry(), "dapple_http_logins_total", "outcome", "ok"))
	require.Zero(t, ts.Store.Open.Load())
	require.NotContains(t, ts.Logs.String(), "secret")
	require.NotContains(t, ts.Logs.String(), got.Header().Get(rucio.HeaderToken))
}

func TestLoginRefused(t *testing.T) {
	ts := newLoginServer(t)
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "stranger", Type: "USER"})
	ts.Command(command.TypeAddAccount, &command.AddAccount{Name: "idle", Type: "USER"})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "idle", Type: "USERPASS", Identity: "ddmlab"})
	suspended := "SUSPENDED"
	ts.Command(command.TypeUpdateAccount, &command.UpdateAccount{Name: "idle", Status: &suspended})
	ts.Command(command.TypeAddIdentity, &command.AddIdentity{Account: "joe", Type: "X509", Identity: "/CN=joe"})
	index := ts.Store.AppliedIndex()
	for name, tt := range map[string]apitest.Option{
		"wrong password":         apitest.Credentials("root", "ddmlab", "Secret"),
		"unknown user":           apitest.Credentials("root", "unknown", "secret"),
		"unknown account":        apitest.Credentials("unknown", "ddmlab", "secret"),
		"account not granted":    apitest.Credentials("stranger", "ddmlab", "secret"),
		"account suspended":      apitest.Credentials("idle", "ddmlab", "secret"),
		"no password":            apitest.Credentials("root", "ddmlab", ""),
		"no user":                apitest.Credentials("root", "", "secret"),
		"nothing":                apitest.Credentials("", "", ""),
		"unknown, no account":    apitest.Credentials("", "unknown", "secret"),
		"identity of x509":       apitest.Credentials("joe", "/CN=joe", "secret"),
		"account of odd letters": apitest.Credentials("ro/../ot", "ddmlab", "secret"),
	} {
		t.Run(name, func(t *testing.T) {
			got := ts.Do("GET", "/auth/userpass", "", tt).Want(t, 401, "CannotAuthenticate")
			require.Empty(t, got.Header().Get(rucio.HeaderToken))
		})
	}
	require.Equal(t, index, ts.Store.AppliedIndex(), "logins write nothing to the log")
	require.EqualValues(t, 11, apitest.CounterValue(t, ts.Registry(), "dapple_http_logins_total", "outcome", "refused"))
}

func TestLoginsAreBounded(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.Logins = 1; c.Limits.Wait = 30 * time.Millisecond })
	leave := takeAllPermits(t, ts.who.loginQueue)
	// One may wait, and gives up.
	login := apitest.Credentials("root", "ddmlab", "secret")
	got := ts.Do("GET", "/auth/userpass", "", login).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, "1", got.Header().Get("Retry-After"))
	// While one waits, another is sent away at once.
	place, err := ts.who.loginQueue.waiting.TryTake("other", 1)
	require.NoError(t, err)
	ts.Limits().Wait = time.Hour
	ts.Do("GET", "/auth/userpass", "", login).Want(t, 503, "ResourceTemporaryUnavailable")
	place.Release()
	leave()
	ts.Do("GET", "/auth/userpass", "", login).Want(t, 200, "")
	require.EqualValues(t, 2, apitest.CounterValue(t, ts.Registry(), "dapple_http_logins_total", "outcome", "overloaded"))
	require.Zero(t, ts.who.loginQueue.waiting.Used())
}
