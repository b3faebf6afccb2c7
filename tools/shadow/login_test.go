package shadow

import (
	"cmp"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// The user of the configuration logs in for the account that Rucio knows the client as.
func TestLogsInForAccounts(t *testing.T) {
	rucio := answering(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/accounts/whoami" {
			w.Header().Set("Location", "http://"+r.Host+"/accounts/"+r.Header.Get(headerToken))
			w.WriteHeader(http.StatusSeeOther)
		}
	})
	dapple := answering(t, func(w http.ResponseWriter, r *http.Request) {
		switch account := r.Header.Get(headerAccount); {
		case r.URL.Path != "/auth/userpass":
			if r.Header.Get(headerToken) != "token of "+r.URL.Query().Get("as") {
				w.WriteHeader(http.StatusUnauthorized)
			}
		case account == "bob" || r.Header.Get("X-Rucio-Username") != "admin" || r.Header.Get("X-Rucio-Password") != "secret":
			w.WriteHeader(http.StatusUnauthorized)
		default:
			w.Header().Set(headerToken, "token of "+cmp.Or(account, "root"))
		}
	})
	s := newSite(t, Config{Upstream: rucio, Targets: []string{dapple}, User: "admin", Password: "secret"})
	s.token = "alice"
	s.send(http.MethodGet, "/dids/s/n?as=alice", "", nil)
	s.send(http.MethodPost, "/dids/s/n?as=alice", "", nil)
	s.token = "bob" // has not granted the user anything
	s.send(http.MethodGet, "/dids/s/n?as=root", "", nil)
	s.send(http.MethodPost, "/dids/s/n?as=bob", "", nil)
	summary := s.end()
	require.Empty(t, summary.Differences)
	require.Equal(t, map[Outcome]int64{Same: 3, NoLogin: 1}, summary.Requests)
	require.NotContains(t, s.log.String(), "secret")
}
