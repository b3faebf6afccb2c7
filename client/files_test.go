package client

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFindFilesAtANodeThatLacksAnOption(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusBadRequest) // the response of release 0.6.0
		w.Write([]byte(`{"ExceptionClass": "ValueError", "ExceptionMessage": "unknown parameter 'sort': this route has prefix, delimiter"}`))
	}))
	t.Cleanup(node.Close)
	api, err := New(Config{URLs: []string{node.URL}, Token: "t"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	_, err = Collect(api.FindFiles(t.Context(), FileQuery{Scope: "s", Sort: "-bytes"}))
	require.ErrorIs(t, err, ErrNeedsUpgrade)
	require.ErrorContains(t, err, "'sort'")
}
