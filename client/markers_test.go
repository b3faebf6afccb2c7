package client

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

// With an empty list, the caller would work without markers and fences.
func TestMissingRouteIsNotAnEmptyListOfStorages(t *testing.T) {
	url, _ := newNode(t, http.NotFound)
	_, err := newClient(t, Config{URLs: []string{url}, Token: "t"}).MarkedStorages(t.Context())
	require.ErrorIs(t, err, ErrNeedsUpgrade)
}
