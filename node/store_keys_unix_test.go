//go:build unix

package node_test

import (
	"net/http"
	"os"
	"path/filepath"
	"runtime/pprof"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// hangFile replaces a file by a named pipe. Reads of it block until release is called, and then find it empty.
func hangFile(t *testing.T, path string) (release func()) {
	t.Helper()
	require.NoError(t, os.Remove(path))
	require.NoError(t, syscall.Mkfifo(path, 0o600))
	writer, err := os.OpenFile(path, os.O_RDWR, 0)
	require.NoError(t, err)

	return func() {
		assert.NoError(t, os.Remove(path))
		assert.NoError(t, writer.Close())
	}
}

func countReadsOfStoreKeys(t *testing.T) int {
	t.Helper()
	var stacks strings.Builder
	assert.NoError(t, pprof.Lookup("goroutine").WriteTo(&stacks, 2))
	return strings.Count(stacks.String(), "signing.Signer.readKeys(")
}

func TestHangingStoreKeysDelayOnlySignedURLs(t *testing.T) {
	const memoryLimit, crowdSize = 1 << 30, 100 // the crowd exceeds an account's turns
	keys := filepath.Join(t.TempDir(), "keys.json")
	require.NoError(t, os.WriteFile(keys, []byte("{}"), 0o600))
	one := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.StoreKeys, cfg.MemoryLimit = keys, memoryLimit })

	c := withScope(t, one.URLs()[0])
	c.must(http.MethodPost, "/rses/STORE", map[string]any{})
	c.must(http.MethodPost, "/rses/STORE/protocols/https", map[string]any{
		"hostname": "store.example", "port": 443, "prefix": "/bucket", "impl": "rucio.rse.protocols.webdav.Default",
		"domains": map[string]any{"wan": map[string]int{"read": 1}},
	})

	release := hangFile(t, keys)
	var crowd sync.WaitGroup
	defer crowd.Wait()
	defer release()
	for range crowdSize {
		crowd.Go(func() {
			c.status(http.MethodGet, "/credentials/signurl?rse=STORE&svc=s3&url=https://store.example:443/bucket/a", nil)
		})
	}
	soon(t, "the requests that wait for the file keep their turns", func() bool { return countReadsOfStoreKeys(t) == crowdSize })

	c.must(http.MethodGet, "/rses/STORE", nil)
	c.must(http.MethodPost, "/dids/data/set", map[string]any{"type": "DATASET"})
}
