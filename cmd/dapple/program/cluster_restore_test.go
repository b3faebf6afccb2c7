package program

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// An operator restores the state at a time after the last backup, and sees what the archived log
// has added.
func TestRestoreToATime(t *testing.T) {
	testrun.Slow(t)
	backups := filepath.Join(t.TempDir(), "backups")
	require.NoError(t, os.Mkdir(backups, 0o700))
	cluster := testcluster.Start(t, 1, func(cfg *node.Config) {
		cfg.Backups = node.BackupSchedule{To: backups, Interval: time.Minute, Archive: true, ArchiveInterval: 50 * time.Millisecond}
	})
	t.Setenv("DAPPLE_PASSWORD", testcluster.Password)
	dapple := func(args ...string) (string, int) {
		var out bytes.Buffer
		code := run(t.Context(), append([]string{"cluster"}, args...), &out, &out)
		return out.String(), code
	}
	require.Eventually(t, func() bool {
		found, err := filepath.Glob(filepath.Join(backups, "*.backup"))
		return err == nil && len(found) > 0
	}, time.Minute, 20*time.Millisecond, "no backup")
	out, code := dapple("join", "--url", cluster.URLs()[0], "--user", testcluster.User) // which writes a token
	require.Zero(t, code, out)

	dir := filepath.Join(t.TempDir(), "data")
	restore := func(args ...string) (string, int) {
		return dapple(append([]string{"restore", backups, "--data-dir", dir, "--node-id", "n1"}, args...)...)
	}
	require.Eventually(t, func() bool {
		require.NoError(t, os.RemoveAll(dir))
		out, code = restore("--to-time", time.Now().Format(time.RFC3339Nano))
		return code == 0 && strings.Contains(out, "with the archived log up to index")
	}, time.Minute, 50*time.Millisecond)
	require.Contains(t, out, backups+"/dapple-")
	require.Contains(t, out, "The archive ends there")
	require.Contains(t, out, dir+" holds this state for node n1")

	for want, args := range map[string][]string{
		"it ends at index":       {"--to-index", "999999"},
		"is not a file":          nil,
		"can't be used together": {"--to-index", "5", "--to-time", "2026-03-01T09:12:00Z"},
	} {
		out, code = restore(args...)
		require.NotZero(t, code)
		require.Contains(t, out, want)
	}
}
