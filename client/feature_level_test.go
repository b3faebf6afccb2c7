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
		"upgraded":                 {"/cluster/feature-level", "12", 12},
		"held":                     {"/cluster/feature-level", "10", 10},
		"old node, admin":          {"/cluster/status", "10", 10},
		"old node, other accounts": {"", "", 11},
	} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case c.path:
				w.Write([]byte(`{"feature_level": ` + c.level + `}`))
			case "/cluster/status":
				w.Header().Set("ExceptionClass", classDenied)
				w.WriteHeader(http.StatusUnauthorized)
			default:
				http.NotFound(w, r)
			}
		}))
		t.Cleanup(node.Close)
		api, err := New(Config{URLs: []string{node.URL}, Token: "t"})
		require.NoError(t, err)
		t.Cleanup(api.Close)
		require.NoError(t, api.RequireFeatureLevel(t.Context(), c.highest, "this"), name)
		require.ErrorIs(t, api.RequireFeatureLevel(t.Context(), c.highest+1, "this"), ErrNeedsUpgrade, name)
	}
}
