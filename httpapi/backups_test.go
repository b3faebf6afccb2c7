package httpapi

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// A backup is sent uncompressed, even if the client accepts compression, and is closed afterwards.
func TestBackupIsStreamed(t *testing.T) {
	ts := newTestServer(t)
	for _, text := range []string{"short", strings.Repeat("long", 100_000)} {
		ts.backups.text = text
		got := ts.Do("GET", "/cluster/backup", "", apitest.Header("Accept-Encoding", "gzip, zstd")).Want(t, http.StatusOK, "")
		require.True(t, got.Body.String() == text)
		require.Empty(t, got.Header().Get("Content-Encoding"))
		require.Equal(t, "application/vnd.dapple.backup", got.Header().Get("Content-Type"))
		require.Equal(t, "7", got.Header().Get("X-Dapple-Index"))
		require.Equal(t, `attachment; filename="b.backup"`, got.Header().Get("Content-Disposition"))
		require.Zero(t, ts.backups.open)
	}
}

// A backup that fails on the way cuts the connection, so that it does not look whole.
func TestBackupThatFails(t *testing.T) {
	ts := newTestServer(t)
	ts.backups.text, ts.backups.broken = strings.Repeat("long", 100_000), errors.New("disk")
	request, err := http.NewRequest(http.MethodGet, ts.Start()+"/cluster/backup", nil)
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", "as-root")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	_, err = io.Copy(io.Discard, response.Body)
	require.ErrorIs(t, err, io.ErrUnexpectedEOF)
}

// The bytes of a backup are sent at once: some bytes tell a proxy that the connection is in use, while
// the digest of the state is awaited.
func TestBackupSendsEarlyBytes(t *testing.T) {
	ts := newTestServer(t)
	ts.backups.text, ts.backups.wait = "alive", make(chan struct{})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, ts.Start()+"/cluster/backup", nil)
	require.NoError(t, err)
	request.Header.Set("X-Rucio-Auth-Token", "as-root")
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer response.Body.Close()
	_, err = io.ReadFull(response.Body, make([]byte, len("alive")))
	require.NoError(t, err)
	close(ts.backups.wait)
	rest, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Empty(t, rest)
}

func TestOneBackupAtATime(t *testing.T) {
	ts := newTestServer(t)
	ts.backups.open = 1
	ts.Do("GET", "/cluster/backup", "").Want(t, http.StatusServiceUnavailable, "ResourceTemporaryUnavailable")
}
