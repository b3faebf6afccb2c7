package client

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRequireFeatureLevel(t *testing.T) {
	for name, c := range map[string]struct {
		path, level string // the route that tells the account the level
		highest     uint64
	}{
		"upgraded": {"/cluster/feature-level", "12", 12},
		"held":     {"/cluster/feature-level", "10", 10},
		"no level": {"", "", 0},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case c.path:
				w.Write([]byte(`{"feature_level": ` + c.level + `}`))
			default:
				http.NotFound(w, r)
			}
		}))
		t.Cleanup(node.Close)
		api, err := New(Config{URLs: []string{node.URL}, Token: "t"})
		require.NoError(t, err)
		t.Cleanup(api.Close)
		if c.highest > 0 {
			require.NoError(t, api.RequireFeatureLevel(t.Context(), c.highest, "this"), name)
		}
		require.ErrorIs(t, api.RequireFeatureLevel(t.Context(), c.highest+1, "this"), ErrNeedsUpgrade, name)
	}
}

// A node says only in words that the level is too low for a request.
func TestRefusalForTheLevelAsksForAnUpgrade(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("ExceptionMessage", "this needs feature level 9")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	t.Cleanup(node.Close)
	api, err := New(Config{URLs: []string{node.URL}, Token: "t", Attempts: 1})
	require.NoError(t, err)
	t.Cleanup(api.Close)

	require.ErrorIs(t, api.AddPathScope(t.Context(), "root", "s"), ErrNeedsUpgrade)
	_, err = Collect(api.FindFiles(t.Context(), FileQuery{Scope: "s"}))
	require.ErrorIs(t, err, ErrNeedsUpgrade)
	_, err = api.CountFiles(t.Context(), FileQuery{Scope: "s"})
	require.ErrorIs(t, err, ErrNeedsUpgrade)
}
