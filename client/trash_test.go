package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// A node of 0.3.0 ignores the parameter id, and lists its whole trash.
func TestFindTrashAsksAnEarlierReleaseOnce(t *testing.T) {
	var requests atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Content-Type", "application/x-json-stream")
		_, _ = io.WriteString(w, `{"id": 1}`+"\n"+`{"id": 450}`+"\n"+`{"id": 900}`+"\n")
	}))
	defer node.Close()
	c, err := New(Config{URLs: []string{node.URL}, Token: "token"})
	require.NoError(t, err)
	defer c.Close()
	var ids []uint64
	for id := range uint64(500) {
		ids = append(ids, id)
	}
	found, err := c.FindTrash(t.Context(), TrashQuery{}, ids)
	require.NoError(t, err)
	require.Equal(t, map[uint64]TrashEntry{1: {ID: 1}, 450: {ID: 450}}, found)
	require.EqualValues(t, 1, requests.Load())
}
