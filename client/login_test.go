package client

import (
	"cmp"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A renewed token is the one that the client uses from then on.
func TestRenew(t *testing.T) {
	ends := time.Now().Add(time.Hour).UTC().Truncate(time.Second)
	used := ""
	url, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
		used = r.Header.Get(headerToken)
		if r.URL.Path == "/auth/renew" {
			w.Header().Set(headerToken, "second")
			w.Header().Set("X-Rucio-Auth-Token-Expires", ends.Format(timeLayout))
			w.Header().Set("X-Rucio-Auth-Account", "joe")
		}
	})
	c := newClient(t, Config{URLs: []string{url}, Token: "first"})
	login, err := c.Renew(t.Context())
	require.NoError(t, err)
	require.Equal(t, Login{Token: "second", Account: "joe", Expires: ends}, login)
	require.Equal(t, "first", used)
	require.NoError(t, c.AddScope(t.Context(), "joe", "s"))
	require.Equal(t, "second", used)

	old, _ := newNode(t, refuse(404, "NotFound"))
	_, err = newClient(t, Config{URLs: []string{old}, Token: "first"}).Renew(t.Context())
	require.ErrorIs(t, err, ErrNotFound)
}

func TestSecretMayEndInALineBreak(t *testing.T) {
	url, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(headerToken)+r.Header.Get("X-Rucio-Password") != "secret" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		w.Header().Set(headerToken, "secret")
	})
	for _, cfg := range []Config{{Token: "secret\n"}, {User: "joe", Password: "secret\r\n"}} {
		cfg.URLs, cfg.Attempts = []string{url}, 1
		require.NoError(t, newClient(t, cfg).AddScope(t.Context(), "joe", "s"))
	}
}

func TestReloadPassword(t *testing.T) {
	// The user's default account changes after the first login. Only the password "valid" works, and "old" at first.
	for name, c := range map[string]struct {
		status   int
		reloaded string
		want     error
	}{
		"rotated":                  {401, "valid\n", nil},
		"rotated and throttled":    {429, "valid", nil},
		"unchanged":                {401, "old", ErrUnauthenticated},
		"unreadable":               {401, "", ErrUnauthenticated},
		"wrong":                    {401, "wrong", ErrUnauthenticated},
		"wrong and throttled":      {429, "wrong", ErrBusy},
		"an outage is not a cause": {503, "valid", ErrBusy},
	} {
		t.Run(name, func(t *testing.T) {
			var status atomic.Int64
			url, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
				switch password := r.Header.Get("X-Rucio-Password"); {
				case password == "old" && status.Load() != 0:
					w.WriteHeader(int(status.Load()))
				case password == "wrong":
					w.WriteHeader(http.StatusUnauthorized)
				case password == "old":
					w.Header().Set(headerGranted, "first")
					w.Header().Set(headerToken, "first")
				case password == "valid":
					w.Header().Set(headerToken, cmp.Or(r.Header.Get(headerAccount), "second"))
				}
			})
			api := newClient(t, Config{URLs: []string{url}, User: "joe", Password: "old", Attempts: 1, ReloadPassword: func() string { return c.reloaded }})
			require.NoError(t, api.AddScope(t.Context(), "joe", "s"))
			status.Store(int64(c.status))
			api.tokens.drop()
			require.ErrorIs(t, api.AddScope(t.Context(), "joe", "s"), c.want)
			status.Store(0)
			require.NoError(t, api.AddScope(t.Context(), "joe", "s"), "a password that fails has replaced the old one")
			require.Equal(t, "first", api.Token())
		})
	}
}
