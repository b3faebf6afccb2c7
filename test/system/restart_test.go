package system

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A cluster that is stopped long before its next upload leaves a complete archive.
func TestStoppedClusterHasArchivedAll(t *testing.T) {
	t.Parallel()
	backups := t.TempDir()
	c := newCluster(t, 3, "--backup-to", backups, "--backup-interval", "1m", "--archive", "--archive-interval", "1h")
	c.start()
	root := login(t, c.nodes[0])
	awaitFile(t, filepath.Join(backups, "*.backup"))
	root.prepare(t, "kept", "KEPT")
	root.must(t, http.MethodPost, "/replicas", registration("KEPT", "kept", "last"), http.StatusCreated)
	index := c.leader(root, c.nodes...).metric("dapple_fsm_applied_index")
	for _, p := range c.nodes {
		p.terminate()
	}
	dapple(t, "cluster", "restore", backups, "--to-index", fmt.Sprint(index), "--data-dir", filepath.Join(t.TempDir(), "new"), "--node-id", "new")
}

// awaitFile waits until a file matches a pattern, and returns the last one by name.
func awaitFile(t *testing.T, pattern string) string {
	t.Helper()
	var files []string
	require.Eventually(t, func() bool {
		files, _ = filepath.Glob(pattern)
		return len(files) > 0
	}, patience, 100*time.Millisecond, pattern)
	return files[len(files)-1]
}

func TestRestartWithoutFirstPassword(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "password")
	c := newCluster(t, 1, "--root-password-file", file)
	require.NoError(t, os.WriteFile(file, []byte(rootPassword), 0o600))
	c.start()
	c.nodes[0].terminate()
	require.NoError(t, os.Remove(file))
	c.start()
	login(t, c.nodes[0])
}
