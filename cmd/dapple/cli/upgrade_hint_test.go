package cli

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/version"
)

func TestOnlyAnOlderNodeCausesTheUpgradeHint(t *testing.T) {
	noRoute, noRSE := &client.Error{Status: http.StatusNotFound}, &client.Error{Status: http.StatusNotFound, Class: "RSENotFound"}
	for theirs, older := range map[string]bool{"0.1.0+f97131b": true, "0.2.0": true, version.Number: false, "0.100.0": false, "41.0.0": false, "dev": false} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, `{"version": %q}`, theirs) }))
		t.Cleanup(node.Close)
		api, err := client.New(client.Config{URLs: []string{node.URL}, Token: "t"})
		require.NoError(t, err)
		require.Equal(t, older, errors.Is(withUpgradeHint(api, noRoute), client.ErrNeedsUpgrade), theirs)
		require.Same(t, noRSE, withUpgradeHint(api, noRSE))
	}
}
