package console_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestAPIKeys(t *testing.T) {
	base, root := newCatalogue(t)
	const password = "a-long-password"
	for name, kind := range map[string]string{"the_team": "CONFINED", "portal": "READER"} {
		require.NoError(t, root.AddAccount(t.Context(), name, kind, ""))
		identity := map[string]string{"identity": name, "authtype": "USERPASS", "password": password, "email": ""}
		require.NoError(t, root.Call(t.Context(), "POST", []string{"accounts", name, "identities"}, identity, nil))
		v, form := newVisitor(t, base), "/ui/actions/add-api-key?account="+name
		v.post("/ui/login", url.Values{"user": {name}, "password": {password}})
		status, _, _ := v.get(form)
		require.Equal(t, 200, status)
		add := func(key, days, secret string, want int) string {
			got, page, _ := v.post(form, url.Values{"name": {key}, "days": {days}, "read_only": {"yes"}, "password": {secret}})
			require.Equal(t, want, got, page)
			require.NotContains(t, page, secret)
			return page
		}
		require.Contains(t, add("ci", "14", "a-guess", 403), "is not correct")
		require.Contains(t, add("ci", "367", password, 400), "from 1 to 366 days")
		key := regexp.MustCompile(`dapple_\w+`).FindString(add("ci", "14", password, 200))
		require.Contains(t, add("ci", "14", password, 409), "the API key ci exists")
		require.NotContains(t, add("later", "15", password, 200), "keeps all rights")
		_, page, _ := v.get("/ui/accounts/" + name)
		require.Equal(t, 2, strings.Count(page, "Read-only"))
		require.Equal(t, 1, strings.Count(page, "Ends soon"))
		require.NotContains(t, page, key)

		guest, login := newVisitor(t, base), url.Values{"method": {"token"}, "token": {key}}
		for range 2 { // a logout leaves the key valid
			got, _, at := guest.post("/ui/login", login)
			require.Equal(t, 200, got)
			for _, cookie := range guest.http.Jar.Cookies(at) {
				require.NotEqual(t, key, cookie.Value)
			}
			guest.post("/ui/logout", nil)
		}
		_, page, _ = v.post("/ui/actions/revoke-api-key?name=ci&account="+name, url.Values{"back": {"/ui/accounts/" + name}})
		require.Contains(t, page, "The API key ci is revoked.")
		status, page, _ = guest.post("/ui/login", login)
		require.Equal(t, 401, status)
		require.Contains(t, page, "the API key is unknown")
	}
}

func TestKeyOfRootGetsAWarning(t *testing.T) {
	base, _ := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.post("/ui/actions/add-api-key?account=root", url.Values{"name": {"ci"}, "days": {"1"}, "password": {testcluster.Password}})
	require.Contains(t, page, "The key keeps all rights of root over data")
}
