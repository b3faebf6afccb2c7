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
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
	program, err := today()
	require.NoError(t, err)
	for release, want := range map[string]string{
		"2344e2c":  "8  lifetime 0 1\n9 DISK MinFreeSpace=1000 0 0\n",
		"f97131b":  "9 DISK MinFreeSpace=1000 0 0\n",
		"cda8fd51": "10 DISK MinFreeSpace=1000 0 0\n",
		"d985b5e1": "",
		"4fd6846e": "",
		"8e82ae73": "",
		"d5a42ebd": "",
		"3c958973": "",
		"e597a4f4": "",
		"79abfedb": "",
		"caf9cbd2": "",
		"7697adcb": "",
	} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			_, err := unpack(filepath.Join("testdata", release, "one.tar.gz"), dir)
			require.NoError(t, err)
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

			c, err := Start(t.Context(), program, dir, 1)
			require.NoError(t, err)
			c.nodes.CloseAfter(t)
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
