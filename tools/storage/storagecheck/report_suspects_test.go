package storagecheck

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// The node lists one report, and refuses new ones.
func TestReportsAreNotRepeatedAndMayFail(t *testing.T) {
	t.Parallel()
	var reports atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			reports.Add(1)
			w.WriteHeader(http.StatusConflict)
			return
		}
		fmt.Fprintf(w, `{"scope": "data", "name": "known", "reason": %q}`+"\n", suspectReason)
	}))
	t.Cleanup(node.Close)
	api, err := client.New(client.Config{URLs: []string{node.URL}, Token: "token"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	c := &check{Config: Config{Client: api, RSE: rse, Suspect: true}, ctx: t.Context()}

	c.reportSuspects([]client.DIDName{{Scope: "data", Name: "known"}})
	require.NoError(t, c.summary.Unreported)
	for _, name := range []string{"new", "next"} {
		c.reportSuspects([]client.DIDName{{Scope: "data", Name: name}})
	}
	require.Error(t, c.summary.Unreported)
	require.EqualValues(t, 1, reports.Load())
}
