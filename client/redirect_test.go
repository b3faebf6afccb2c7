package client

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"
)

// The token and the password stay with the server that was asked.
func TestNoRedirectToAnotherServer(t *testing.T) {
	other, asked := newNode(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set(headerToken, "t") })
	for _, status := range []int{301, 302, 303, 307, 308} {
		first, tries := newNode(t, func(w http.ResponseWriter, r *http.Request) {
			http.Redirect(w, r, other+r.URL.Path+"?secret", status)
		})
		for _, cfg := range []Config{{Token: "t"}, {User: "joe", Password: "secret"}} {
			cfg.URLs = []string{first}
			c := newClient(t, cfg)
			tries.Store(0)
			_, err := c.Scopes(t.Context())
			require.ErrorContains(t, err, first+" redirects to "+other+"/")
			require.ErrorContains(t, err, "pass its URL")
			require.NotContains(t, err.Error(), "secret")
			require.Error(t, c.AddScope(t.Context(), "root", "s"))
			require.EqualValues(t, 2, tries.Load(), "it was sent again")
		}
	}
	require.Zero(t, asked.Load())
}

// A write that became a read would seem to have worked.
func TestRedirectsOnTheSameServer(t *testing.T) {
	for status, follows := range map[int]bool{301: false, 302: false, 303: false, 307: true, 308: true} {
		var written []string
		node, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/moved" {
				http.Redirect(w, r, "/moved", status)
				return
			}
			written = append(written, r.Method+" "+r.Header.Get(headerToken))
			_, _ = w.Write([]byte(`["s"]`))
		})
		c := newClient(t, Config{URLs: []string{node}, Token: "t"})
		scopes, err := c.Scopes(t.Context())
		require.NoError(t, err)
		require.Len(t, scopes, 1)
		err = c.AddScope(t.Context(), "root", "s")
		if follows {
			require.NoError(t, err)
			require.Equal(t, []string{"GET t", "POST t"}, written)
			continue
		}
		require.ErrorContains(t, err, "redirects to "+node+"/moved")
		require.Equal(t, []string{"GET t"}, written)
	}
}

func TestSameServer(t *testing.T) {
	for to, same := range map[string]bool{
		"http://a:8080/x": true, "https://a/x": true, "https://a:8443/x": true,
		"http://a/x": false, "http://b:8080/x": false, "https://b/x": false, "https://b.a/x": false,
	} {
		next := httptest.NewRequest(http.MethodGet, to, nil)
		require.Equal(t, same, staysOnServer(&url.URL{Scheme: "http", Host: "a:8080"}, next.URL), to)
	}
	require.False(t, staysOnServer(&url.URL{Scheme: "https", Host: "a"}, &url.URL{Scheme: "http", Host: "a"}))
}
