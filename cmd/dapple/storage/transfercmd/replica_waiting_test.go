package transfercmd

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// Only the rules at the RSE are asked for their locks, unless the node refuses that filter.
func TestListWaitingAsksForTheRulesOfItsRSE(t *testing.T) {
	for rse, wantLocks := range map[string]int{"KNOWN": 0, "REFUSED": 2} {
		locks := make(chan struct{}, 10)
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			switch {
			case r.URL.Path == "/rules/elsewhere/locks":
				locks <- struct{}{}
			case r.URL.Query().Get("rse") == "REFUSED":
				w.WriteHeader(http.StatusBadRequest)
			case !r.URL.Query().Has("rse"):
				fmt.Fprintln(w, `{"id": "elsewhere"}`)
			}
		}))
		t.Cleanup(server.Close)
		api, err := client.New(client.Config{URLs: []string{server.URL}, Token: "t"})
		require.NoError(t, err)
		t.Cleanup(api.Close)
		for _, err := range (&ListWaiting{RSE: rse}).listCopies(t.Context(), api) {
			require.NoError(t, err)
		}
		require.Len(t, locks, wantLocks, rse)
	}
}
