package importer

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
)

func TestImportWritesNothingToAnOldCluster(t *testing.T) {
	t.Parallel()
	_, _, err := newSite(t).run(t, "did,size,rse\ndata:a,5,ONE\n", func(cfg *Config) {
		node, err := url.Parse(cfg.Targets[0])
		require.NoError(t, err)
		forward := testproxy.To(node)
		old := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			assert.Equal(t, http.MethodGet, r.Method, r.URL.Path)
			if r.URL.Path == "/cluster/feature-level" {
				fmt.Fprint(w, `{"feature_level": 18}`)
				return
			}
			forward.ServeHTTP(w, r)
		}))
		t.Cleanup(old.Close)
		cfg.Targets = []string{old.URL}
	})
	require.ErrorIs(t, err, client.ErrNeedsUpgrade)
}
