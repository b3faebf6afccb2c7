package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

// A node of 0.3.0 ignores the parameter markers, and refuses the request while it has no RSE.
func TestMarkedStoragesOfAnEarlierRelease(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(http.StatusBadRequest)
		_, _ = io.WriteString(w, `{"ExceptionClass": "InvalidRSEExpression", "ExceptionMessage": "RSE Expression resulted in an empty set."}`)
	}))
	defer node.Close()
	c, err := New(Config{URLs: []string{node.URL}, Token: "token"})
	require.NoError(t, err)
	defer c.Close()
	all, err := c.MarkedStorages(t.Context())
	require.NoError(t, err)
	require.Empty(t, all)
}
