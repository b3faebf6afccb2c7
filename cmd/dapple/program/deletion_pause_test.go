//go:build !windows

package program

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestPauseKeepsQuarantinedFiles(t *testing.T) {
	l := newLaboratory(t, nil)
	l.prints("rse add A a")
	l.write("a", map[string]string{"dark": "unknown"})
	api, err := client.New(client.Config{URLs: l.urls, User: testcluster.User, Password: testcluster.Password})
	require.NoError(t, err)
	defer api.Close()
	require.NoError(t, api.Quarantine(t.Context(), "A", []string{"dark"}))
	l.fails(cli.ExitFailure, "must be true or false", "cluster setting pause-deletions=yes")

	const move = "mover --once --folder a --delete-quarantined 1ms"
	l.prints("cluster setting pause-deletions=true")
	l.prints(move)
	require.FileExists(t, "a/dark")
	l.prints("cluster setting pause-deletions=false")
	l.prints(move)
	require.NoFileExists(t, "a/dark")
}

// A catalogue that may be behind the disks lets no mover delete or purge, until the command that it names is run.
func TestNewClusterFromOldStatePausesDeletions(t *testing.T) {
	testrun.Slow(t)
	for _, words := range []string{"", "cluster recover --data-dir new --yes"} {
		t.Run(words, func(t *testing.T) {
			l := newLaboratory(t, map[string]string{"old/trashed": "one", "new/doomed": "two"})
			l.prints("rse add A a")
			l.prints("put data/old lab:old")
			l.prints("did delete lab:old")
			l.prints("mover --once --folder a")
			l.prints("trash empty --all --yes")
			l.prints("put data/new lab:new")
			l.prints("did delete lab:new")
			l.prints("cluster backup saved")
			before := l.disk("a")

			start := func() *testcluster.Cluster {
				cluster := testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = filepath.Join(l.top, "new") })
				l.logIn(cluster.URLs(), "")
				return cluster
			}
			const resume = "cluster setting --reset pause-deletions"
			said := l.prints("cluster restore saved --data-dir new --node-id node1")
			if words != "" {
				cluster := start()
				l.prints(resume + " --yes")
				cluster.StopNode(0)
				said = l.prints(words)
			}
			require.Contains(t, said, "dapple "+resume)
			start()
			code, status, warning := l.run("cluster status")
			require.Zero(t, code, warning)
			require.Contains(t, warning, resume)
			require.NotContains(t, status, "paused", "scripts parse this output")
			code, _, log := l.run("mover --once --greedy --folder a")
			require.Zero(t, code, log)
			require.Equal(t, before, l.disk("a"))
			require.Contains(t, log, resume)
			l.fails(cli.ExitConflict, resume, "trash empty --all --yes")

			l.prints(resume + " --yes")
			code, status, warning = l.run("cluster status")
			require.Zero(t, code, warning)
			require.NotContains(t, status+warning, "paused")
			l.prints("mover --once --folder a")
			l.prints("trash empty --all --yes")
			l.prints("mover --once --folder a")
			for _, content := range l.disk("a") {
				require.NotContains(t, []string{"one", "two"}, content)
			}
		})
	}
}

// The steps of docs/operate/resume-deletions.md save the files that were freed after the backup.
func TestStepsAfterARestoreKeepFreedFiles(t *testing.T) {
	testrun.Slow(t)
	l, _ := newKeptElsewhere(t, map[string]string{"edited": "old"})
	l.prints("cluster backup saved")
	l.write("data", map[string]string{"added": "later"})
	l.writeAt("data/edited", "new content", time.Minute)
	for _, words := range []string{"add data lab:all --accept --yes", "rule wait lab:all", "free data --yes", "cluster restore saved --data-dir new --node-id node1"} {
		l.prints(words)
	}
	l.logIn(testcluster.Start(t, 1, func(cfg *node.Config) { cfg.DataDir = filepath.Join(l.top, "new") }).URLs(), "")
	l.prints("rse add DISK2 backup") // names the folder for the new address of the server
	want := map[string]string{"added": "later", "edited": "new content"}

	l.expect("check --rse DISK2 --min-age 0s", cli.ExitFindings, "1 dark")
	l.write("data", map[string]string{"added": want["added"]})
	l.expect("add data lab:all", cli.ExitFindings, "added 1 file")
	l.expect("verify lab:all", cli.ExitFindings, "1 changed")
	l.writeAt("data/edited", want["edited"], time.Minute)
	l.expect("add data lab:all", cli.ExitFindings, "1 changed")
	l.prints("cluster setting --reset pause-deletions --yes")
	l.prints("replica bad DISK2 lab:edited --reason newer")
	l.prints("add data lab:all --accept --yes edited")
	l.prints("rule wait lab:all")
	l.prints("verify lab:all")
	require.Equal(t, want, l.stored("backup/lab"))
}
