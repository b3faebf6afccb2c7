package trashcmd

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestFailedLookupIsNoUnknownName(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, "/dids/") {
			http.Error(w, `{"ExceptionClass": "DatabaseException", "ExceptionMessage": "the disk fails"}`, http.StatusInternalServerError)
		}
	}))
	defer node.Close()
	api, err := client.New(client.Config{URLs: []string{node.URL}, Token: "token", Attempts: 1})
	require.NoError(t, err)
	defer api.Close()
	s := selection{Files: []string{"s:a", "s:b"}}
	require.ErrorContains(t, s.checkKnown(t.Context(), api), "the disk fails")
}
