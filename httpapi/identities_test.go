package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// An identity that exists is not granted with another password, which would have been ignored.
func TestGrantsKeepPasswords(t *testing.T) {
	ts := newAuthServer(t, func(c *Config) { c.Auth.PasswordLength = 6 })
	ts.AddUsers()
	grant := func(identity, secret string) string {
		return `{"identity": "` + identity + `", "authtype": "USERPASS", "email": "", "password": "` + secret + `"}`
	}
	root := apitest.Bearing(ts.Token("root"))
	ts.Do("POST", "/accounts/ann/identities", grant("joes", "another"), root).Want(t, 409, "Duplicate")
	ts.Do("POST", "/accounts/ann/identities", grant("joes", "secret"), root).Want(t, 201, "")
	ts.Do("POST", "/accounts/root/identities", `{"identity": "joes", "authtype": "USERPASS", "email": ""}`, root).Want(t, 201, "")
	ts.Do("POST", "/accounts/ann/identities", grant("joes", "secret"), root).Want(t, 409, "Duplicate")
	ts.Do("POST", "/accounts/ann/identities", grant("x", "1"), root).Want(t, 400, "ValueError")
	ts.Do("POST", "/accounts/ann/identities", grant("xxxxxx", "xxxxxx"), root).Want(t, 400, "ValueError")
	ts.Do("POST", "/accounts/ann/identities", grant("x", "123456"), root).Want(t, 201, "")
	status, _ := ts.LoginAs("ann", "joes", "secret")
	require.Equal(t, 200, status)
}

// An admin grants an account to the certificate with which the request comes.
func TestGrantToOwnCertificate(t *testing.T) {
	ts := newAuthServer(t, behindAProxy)
	ts.AddUsers()
	root := apitest.Bearing(ts.Token("root"))
	certificate := []apitest.Option{apitest.Header("X-Ssl-Client-Verify", "SUCCESS"), apitest.Header("X-Ssl-Client-S-Dn", "/CN=new one")}
	email := apitest.Header("X-Rucio-Email", "a@b.c")
	ts.Do("GET", "/auth/x509", "", certificate...).Want(t, 401, "CannotAuthenticate")
	ts.Do("PUT", "/identities/ann/x509", "", root, email).Want(t, 400, "ValueError")
	ts.Do("PUT", "/identities/ann/x509", "", append(certificate, root)...).Want(t, 400, "ValueError")
	ts.Do("PUT", "/identities/ann/x509", "", append(certificate, root, email)...).Want(t, 201, "")
	require.Equal(t, "ann", ts.Do("GET", "/auth/x509", "", certificate...).Want(t, 200, "").Header().Get("X-Rucio-Auth-Account"))
}
