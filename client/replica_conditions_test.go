package client

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// A server below the level, such as Rucio, would ignore the query, and write all the same.
func TestConditionsAreSentOnlyAtTheirLevel(t *testing.T) {
	for _, level := range []int{13, 14} {
		writes := make(chan string, 4)
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == http.MethodGet {
				fmt.Fprintf(w, `{"feature_level": %d}`, level)
				return
			}
			body, _ := io.ReadAll(r.Body)
			writes <- r.Method + " " + r.URL.RawQuery + " " + string(body)
			fmt.Fprint(w, `[{"version": 9007199254740993}]`)
		}))
		t.Cleanup(node.Close)
		api, err := New(Config{URLs: []string{node.URL}, Token: "t"})
		require.NoError(t, err)
		t.Cleanup(api.Close)

		files := []Versioned{{Scope: "s", Name: "f"}}
		require.NoError(t, api.DeleteReplicasKeeping(t.Context(), "A", files, 0))
		require.Equal(t, `DELETE  {"files":[{"scope":"s","name":"f"}],"rse":"A"}`, <-writes)
		errDelete := api.DeleteReplicasKeeping(t.Context(), "A", files, 2)
		added, errAdd := api.AddReplicasVersioned(t.Context(), "A", []NewFile{{Scope: "s", Name: "f"}})
		updated, errUpdate := api.UpdateStatesVersioned(t.Context(), "A", []NewState{{Scope: "s", Name: "f", State: "A"}})
		if level == 13 {
			for _, err := range []error{errDelete, errAdd, errUpdate} {
				require.ErrorIs(t, err, ErrNeedsUpgrade)
			}
			require.Empty(t, writes)
			continue
		}
		require.Equal(t, []error{nil, nil, nil}, []error{errDelete, errAdd, errUpdate})
		require.Equal(t, []uint64{9007199254740993, 9007199254740993}, append(added, updated...))
		for _, want := range []string{"DELETE keep_copies=2", "POST versions=true", "PUT versions=true"} {
			require.Contains(t, <-writes, want)
		}
	}
}
