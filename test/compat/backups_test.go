package compat

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The backup of a release passes the full check, and gives a cluster with the answers that the release gave.
func TestRestoresBackupsOfReleases(t *testing.T) {
	needProcesses(t)
	eachRelease(t, release.hasBackups, func(t *testing.T, r release) {
		dir, written := r.unpack(t, storedArchive)
		backups, err := filepath.Glob(filepath.Join(dir, backupsFolder, "*.backup"))
		require.NoError(t, err)
		require.Len(t, backups, 1)
		runToday(t, "cluster", "verify", backups[0], "--state", t.TempDir())

		restored, _ := restore(t, backups[0])
		openRestored(t, restored, written).requireAnswers(t, r, lastingAnswers(t, filepath.Join(dir, stoppedFolder+".json")))
	})
}

// Today's code applies the archived log of a release to its backup, and reaches the digest that the release had.
func TestReplaysArchivesOfReleases(t *testing.T) {
	needProcesses(t)
	eachRelease(t, release.hasBackups, func(t *testing.T, r release) {
		dir, written := r.unpack(t, storedArchive)
		end := readFacts(t, dir).End

		restored, said := restore(t, filepath.Join(dir, backupsFolder), "--to-index", fmt.Sprint(end.Index))
		require.Regexp(t, fmt.Sprintf(`with the archived log up to index %d, .*\n  digest %s\n`, end.Index, end.Digest), said)
		openRestored(t, restored, written).requireAnswers(t, r, lastingAnswers(t, filepath.Join(dir, killedFolder+".json")))
	})
}

// restore returns a new folder with the data folder of the node n1, and the command's output. This host's clock may be
// before the recording.
func restore(t *testing.T, from string, flags ...string) (dir, said string) {
	t.Helper()
	dir = t.TempDir()
	args := []string{"cluster", "restore", from, "--data-dir", filepath.Join(dir, "n1"), "--node-id", "n1", "--future-log"}
	return dir, runToday(t, append(args, flags...)...)
}

// openRestored opens a restored folder, and resumes the deletions that the restore has paused.
func openRestored(t *testing.T, dir string, written time.Time) *opened {
	t.Helper()
	o := open(t, dir, 1, written)
	resume := step{method: "DELETE", path: "/cluster/settings/pause-deletions", body: `{"original_ended": true}`}
	require.NoError(t, o.root.tell(t.Context(), []step{resume}, o.URLs))
	return o
}

// lastingAnswers returns the recorded answers that hold after a restore, which ends all tokens, and empties the change feed.
func lastingAnswers(t *testing.T, name string) []Answer {
	t.Helper()
	return slices.DeleteFunc(readAnswers(t, name), func(a Answer) bool {
		return a.Headers["X-Rucio-Auth-Token"] != "" || strings.HasPrefix(a.Path, "/changes")
	})
}
