package system

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// TestLongListsTakeNoNodeOver lets clients that do not read take all places for long lists. Everything
// else answers: health, metrics, administration, short reads and writes.
func TestLongListsTakeNoNodeOver(t *testing.T) {
	t.Parallel()
	const files, places = 20_000, 2 // a list is larger than the buffers of a connection
	c := testcluster.Start(t, 1, withPassword, func(cfg *node.Config) {
		cfg.Limits.LongReads = 2 * places // root has half of them
		cfg.Limits.Stall = time.Hour      // or the lists would end by themselves
	})
	root := clientsOf(t, c)[0]
	root.prepare(t, "big", "SITE1")
	root.registerDataset(t, "big", "set", files, 1)

	list := func(transport http.RoundTripper) *http.Response {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, root.base+"/replicas/big/set", nil)
		require.NoError(t, err)
		request.Header = http.Header{"X-Rucio-Auth-Token": {root.token}, "Accept-Encoding": {"identity"}}
		response, err := transport.RoundTrip(request)
		require.NoError(t, err)
		return response
	}
	narrow := &http.Transport{ReadBufferSize: 4 << 10, DialContext: dialNarrow}
	t.Cleanup(narrow.CloseIdleConnections)
	var unread []io.Closer
	for range places {
		response := list(narrow)
		require.Equal(t, http.StatusOK, response.StatusCode)
		unread = append(unread, response.Body)
	}

	refused := list(root.http.Transport)
	body, err := io.ReadAll(refused.Body)
	require.NoError(t, err)
	require.NoError(t, refused.Body.Close())
	require.Equal(t, http.StatusServiceUnavailable, refused.StatusCode, "%.100s", body)
	require.NotEmpty(t, refused.Header.Get("Retry-After"))
	require.Contains(t, string(body), `"ExceptionClass": "ResourceTemporaryUnavailable"`)

	for _, path := range []string{
		"/healthz", "/readyz", "/metrics", "/cluster/status", "/cluster/settings", "/rses", "/accounts",
		"/replicas/big/set/part/file-00000007.root", "/dids/big/set",
	} {
		root.must(t, http.MethodGet, path, nil, http.StatusOK)
	}
	root.must(t, http.MethodPost, "/replicas", registration("SITE1", "big", "another"), http.StatusCreated)

	for _, body := range unread {
		require.NoError(t, body.Close())
	}
	require.Eventually(t, func() bool {
		response := list(root.http.Transport)
		defer response.Body.Close()
		_, err := io.Copy(io.Discard, response.Body)
		return err == nil && response.StatusCode == http.StatusOK
	}, patience, 20*time.Millisecond, "the places are not free")
}
