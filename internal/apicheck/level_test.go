package apicheck

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// requireLevelAt runs RequireLevel against a server with the given handler.
func requireLevelAt(t *testing.T, handler http.HandlerFunc) error {
	t.Helper()
	server := httptest.NewServer(handler)
	defer server.Close()

	api, err := client.New(client.Config{URLs: []string{server.URL}, Token: "token", Attempts: 1})
	require.NoError(t, err)
	defer api.Close()
	return RequireLevel(t.Context(), api)
}

func TestRequireLevelFailsClosed(t *testing.T) {
	for name, c := range map[string]struct {
		status int
		body   string
		want   error
	}{
		"lower level":   {200, `{"feature_level":19}`, client.ErrNeedsUpgrade},
		"missing field": {200, `{}`, client.ErrNeedsUpgrade},
		"null":          {200, `{"feature_level":null}`, client.ErrNeedsUpgrade},
		"no route":      {404, ``, client.ErrNeedsUpgrade},
		"empty body":    {200, ``, io.EOF},
		"bad token":     {401, ``, client.ErrUnauthenticated},
		"busy":          {503, ``, client.ErrBusy},
	} {
		err := requireLevelAt(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		})
		require.ErrorIs(t, err, c.want, name)
		if c.status == 404 {
			assert.ErrorContains(t, err, "docs/operate/upgrading.md")
			assert.NotErrorIs(t, err, client.ErrNotFound, "callers take that for a missing item")
		}
	}
}

func TestRequireLevelNeedsOneLocalRead(t *testing.T) {
	for _, body := range []string{`{"feature_level":20}`, `{"feature_level":21}`} {
		var requests atomic.Int32
		require.NoError(t, requireLevelAt(t, func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			assert.Equal(t, "/cluster/feature-level", r.URL.Path)
			assert.Equal(t, "local", r.Header.Get("X-Dapple-Consistency"))
			_, _ = io.WriteString(w, body)
		}))
		assert.EqualValues(t, 1, requests.Load())
	}
}

func TestRequireLevelAcceptsANodeThatLags(t *testing.T) {
	for name, respondStale := range map[string]func(http.ResponseWriter){
		"behind the raise": func(w http.ResponseWriter) { _, _ = io.WriteString(w, `{"feature_level":0}`) },
		"behind a new key": func(w http.ResponseWriter) { w.WriteHeader(http.StatusUnauthorized) },
	} {
		require.NoError(t, requireLevelAt(t, func(w http.ResponseWriter, r *http.Request) {
			if r.Header.Get("X-Dapple-Consistency") == "local" {
				respondStale(w)
				return
			}
			_, _ = io.WriteString(w, `{"feature_level":20}`)
		}), name)
	}
}
