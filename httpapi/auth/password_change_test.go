package auth

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestOwnersChangeTheirPassword(t *testing.T) {
	ts := newLoginServer(t, func(c *loginConfig) { c.Auth.PasswordLength = 8 })
	ts.AddUsers()
	_, joe := ts.LoginAs("joe", "joes", "secret")
	other := ts.Token("joe")
	ts.Do("PUT", "/auth/password", `{"current": "wrong", "password": "another one"}`, apitest.Bearing(joe)).Want(t, 401, "CannotAuthenticate")
	ts.Do("PUT", "/auth/password", `{"current": "secret", "password": "short"}`, apitest.Bearing(joe)).Want(t, 400, "ValueError")
	ts.Do("PUT", "/auth/password", `{"password": "another one"}`, apitest.Bearing(joe)).Want(t, 400, "ValueError")
	ts.Do("PUT", "/auth/password", `{"current": "secret"}`, apitest.Bearing(joe)).Want(t, 400, "KeyError")
	ts.Do("PUT", "/auth/password", `{"current": "secret", "password": "another one"}`, apitest.Bearing(joe)).Want(t, 200, "")
	status, _ := ts.LoginAs("joe", "joes", "secret")
	require.Equal(t, 401, status)
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(joe)).Want(t, 401, "CannotAuthenticate")
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(other)).Want(t, 200, "")
	status, joe = ts.LoginAs("joe", "joes", "another one")
	require.Equal(t, 200, status)
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(joe)).Want(t, 200, "")
	require.NotContains(t, ts.Logs.String(), "another one")

	// A stolen token does not help to guess.
	for range 20 {
		ts.Do("PUT", "/auth/password", `{"current": "guess", "password": "another two"}`, apitest.Bearing(joe))
	}
	ts.Do("PUT", "/auth/password", `{"current": "guess", "password": "another two"}`, apitest.Bearing(joe)).Want(t, 429, "ResourceTemporaryUnavailable")
}

func TestAdminsResetPasswords(t *testing.T) {
	ts := newLoginServer(t)
	ts.AddUsers()
	root := ts.Token("root")
	_, ann := ts.LoginAs("ann", "anna", "secret")
	_, joe := ts.LoginAs("joe", "joes", "secret")
	reset := func(user string) string { return `{"identity": "` + user + `", "password": "reset now"}` }
	ts.Do("PUT", "/auth/password", reset("anna"), apitest.Bearing(joe)).Want(t, 401, "AccessDenied")
	ts.Do("PUT", "/auth/password", reset("joes"), apitest.Bearing(joe)).Want(t, 401, "AccessDenied")
	ts.Do("PUT", "/auth/password", reset("unknown"), apitest.Bearing(ann)).Want(t, 404, "IdentityError")
	ts.Do("PUT", "/auth/password", reset("ddmlab"), apitest.Bearing(ann)).Want(t, 401, "AccessDenied") // it may act as root
	ts.Do("PUT", "/auth/password", reset("joes"), apitest.Bearing(ann)).Want(t, 200, "")
	status, _ := ts.LoginAs("joe", "joes", "reset now")
	require.Equal(t, 200, status)
	ts.Do("PUT", "/auth/password", reset("anna"), apitest.Bearing(root)).Want(t, 200, "")
}

func TestPasswordsThatNoLoginCanSendAreRefused(t *testing.T) {
	ts := newLoginServer(t)
	ts.AddUsers()
	for _, text := range []string{`ends in a space `, `two\nlines`} {
		ts.Do("PUT", "/auth/password", `{"identity": "joes", "password": "`+text+`"}`, apitest.Bearing(ts.Token("root"))).Want(t, 400, "ValueError")
	}
}
