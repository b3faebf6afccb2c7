package node_test

import (
	"errors"
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The server keeps losing its leadership, but its state has every acknowledged write.
func TestSingleServerReadsWhileItCannotWriteItsLog(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	var isFull atomic.Bool
	one := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.RefuseAppend = func() error {
			if isFull.Load() {
				return errors.New("no space left on device")
			}
			return nil
		}
	})
	c := &client{t: t, base: one.URLs()[0]}
	c.login()
	c.must(http.MethodPost, "/accounts/root/scopes/kept", nil)

	isFull.Store(true)
	defer isFull.Store(false)
	require.NotEqual(t, http.StatusCreated, c.status(http.MethodPost, "/accounts/root/scopes/refused", nil))

	response, scopes := c.do(http.MethodGet, "/scopes", nil, nil)
	require.Equal(t, http.StatusOK, response.StatusCode, scopes)
	require.Contains(t, scopes, "kept")
	require.Empty(t, response.Header.Get("X-Dapple-Fallback"))
}
