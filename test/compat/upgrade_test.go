package compat

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// datedLines matches the lines about history that is old enough to be removed, and about a log time in the future.
// Whether a recorded folder has them depends on the day of the test run.
var datedLines = regexp.MustCompile(`(?m)^(9  history 0 \d+|11  log time 0 0)\n`)

// The folders were left by kill -9, so their latest writes are only in the log.
func TestUpgradeListsWhatStartsToAct(t *testing.T) {
	needProcesses(t)
	program, err := today()
	require.NoError(t, err)
	startsToAct := map[string]string{
		"2344e2c":  "8  lifetime 0 1\n9 DISK MinFreeSpace=1000 0 0\n",
		"f97131b":  "9 DISK MinFreeSpace=1000 0 0\n",
		"cda8fd51": "10 DISK MinFreeSpace=1000 0 0\n",
	}
	for _, r := range releases {
		release, want := r.commit, startsToAct[r.commit]
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			dir, written := r.unpack(t, "one.tar.gz")
			folder := filepath.Join(dir, "n1")
			check := func() (string, error) {
				return output(exec.Command(program, "cluster", "check-upgrade", folder, "-o", "{{.level}} {{.rse}} {{.setting}} {{.files}} {{.records}}"))
			}
			before := contents(t, folder)
			listed, err := check()
			require.NoError(t, err)
			require.Equal(t, want, datedLines.ReplaceAllString(listed, ""))
			require.Equal(t, before, contents(t, folder), "the release can still use the folder")
			if release != "f97131b" {
				return
			}

			open(t, dir, 1, written)
			_, err = check()
			require.ErrorContains(t, err, "in use")
			var ahead string
			require.Eventually(t, func() bool {
				log, _ := os.ReadFile(folder + ".log")
				var raised bool
				ahead, _, raised = strings.Cut(string(log), "has been raised")
				return raised && bytes.Contains(log, []byte("MinFreeSpace"))
			}, patience, 50*time.Millisecond)
			require.Regexp(t, `starts to act.*DISK.*MinFreeSpace=1000`, ahead)
		})
	}
}

// A cluster of 0.5.0 upgrades by the manual's steps for a cluster that is older than the previous release: all nodes
// stop, check-upgrade reads a folder, and all nodes start with the new program.
func TestUpgradeWithAStopOfAllNodes(t *testing.T) {
	needProcesses(t)
	r, err := findRelease("8e82ae73")
	require.NoError(t, err)
	dir, written := r.unpack(t, "three.tar.gz")

	for _, node := range []string{"n1", "n2", "n3"} {
		runToday(t, "cluster", "check-upgrade", filepath.Join(dir, node))
	}
	c := open(t, dir, 3, written)
	c.requireAnswers(t, r, readAnswers(t, filepath.Join("testdata", r.commit, "three.json")))

	require.NoError(t, c.root.tell(t.Context(), laterStory, c.URLs))
	for _, url := range c.URLs {
		c.root.url = url
		require.Contains(t, text(c.get(t, "/replicas/data/late").Values), `"bytes":77`)
	}
	c.requireEqualDigests(t)
}

// contents returns the files below a folder by their paths.
func contents(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	require.NoError(t, filepath.WalkDir(dir, func(path string, entry os.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		all[path] = string(content)
		return err
	}))
	return all
}
