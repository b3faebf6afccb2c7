package node_test

import (
	"encoding/json"
	"net/http"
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

// backupsIn returns the names of the backups in a folder.
func backupsIn(t *testing.T, dir string) (names []string) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(dir, "*.backup"))
	require.NoError(t, err)
	for _, path := range paths {
		names = append(names, filepath.Base(path))
	}
	return names
}

// TestScheduledBackups has a leader that makes backups and removes old ones, and leaves alone what
// is not its own. If it cannot, it raises an alarm until it can.
func TestScheduledBackups(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "backups")
	require.NoError(t, os.Mkdir(dir, 0o700))
	foreign := "dapple-00000000-20200101T000000Z-1.backup"
	require.NoError(t, os.WriteFile(filepath.Join(dir, foreign), nil, 0o600))
	cluster := testcluster.Start(t, 3, func(cfg *node.Config) {
		cfg.Backups = node.BackupSchedule{To: dir, Interval: time.Second, Keep: 2}
	})
	c := &client{t: t, base: cluster.URLs()[0]}
	c.login()
	newest := func() string {
		names := backupsIn(t, dir)
		return names[len(names)-1]
	}
	first := ""
	require.Eventually(t, func() bool { first = newest(); return first != foreign }, time.Minute, 10*time.Millisecond)
	require.Eventually(t, func() bool {
		_, err := os.Stat(filepath.Join(dir, first))
		return os.IsNotExist(err) && len(backupsIn(t, dir)) == 3
	}, time.Minute, 10*time.Millisecond, "the first is never removed")
	require.Contains(t, backupsIn(t, dir), foreign)

	// A file where the folder was: nothing can be written or listed.
	aside := dir + ".aside"
	require.Eventually(t, func() bool {
		return os.Rename(dir, aside) == nil && os.WriteFile(dir, nil, 0o600) == nil
	}, time.Minute, time.Millisecond)
	alarmed := func() bool {
		var status struct {
			Alarms []struct{ Reason, Message string }
		}
		require.NoError(t, json.Unmarshal([]byte(c.must(http.MethodGet, "/cluster/status", nil)), &status))
		for _, a := range status.Alarms {
			if a.Reason == "backup_failed" && strings.Contains(a.Message, dir) {
				return true
			}
		}
		return false
	}
	require.Eventually(t, alarmed, time.Minute, 20*time.Millisecond)
	require.NoError(t, os.Remove(dir))
	require.NoError(t, os.Rename(aside, dir))
	require.Eventually(t, func() bool { return !alarmed() }, time.Minute, 20*time.Millisecond)
	sum := 0.0
	for _, url := range cluster.URLs() {
		at := &client{t: t, base: url}
		text := at.must(http.MethodGet, "/metrics", nil)
		require.Contains(t, text, "dapple_backup_last_success_timestamp_seconds ")
		if !strings.Contains(text, "dapple_backup_failures_total 0\n") {
			sum++
		}
	}
	require.NotZero(t, sum, "no node has counted the failure")
}

// TestBackupScheduleIsChecked refuses settings that make no sense.
func TestBackupScheduleIsChecked(t *testing.T) {
	for want, schedule := range map[string]node.BackupSchedule{
		"backup-keep":     {To: "x", Keep: -1},
		"backup-interval": {To: "x", Interval: -time.Hour},
		"names no bucket": {To: "s3://"},
	} {
		_, err := node.Start(t.Context(), node.Config{
			NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0", ClusterAdvertise: "127.0.0.1:1",
			Backups: schedule,
		})
		require.ErrorContains(t, err, want)
	}
}
