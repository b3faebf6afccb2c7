package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
)

// The tests go by the list of releases, so they would pass over the records of a release that the list lacks.
func TestEveryReleaseIsRecorded(t *testing.T) {
	folders, err := filepath.Glob(filepath.Join("testdata", "*"))
	require.NoError(t, err)

	var listed []string
	for _, r := range releases {
		dir := filepath.Join("testdata", r.commit)
		listed = append(listed, dir)
		for _, name := range []string{"one.tar.gz", "one.json", "three.tar.gz", "three.json", storedArchive} {
			require.FileExists(t, filepath.Join(dir, name), "run scripts/record-release")
		}
		if r.level >= 9 { // earlier releases do not count work
			require.FileExists(t, filepath.Join(dir, "log.gob.gz"), "run scripts/record-log")
		}
	}
	require.ElementsMatch(t, listed, folders)

	newest := releases[len(releases)-1]
	require.Equal(t, Previous, newest.commit)
	require.Equal(t, kv.PreviousFeatureLevel, newest.level)
}

// What a release has stored opens whole: today's program gives the same answers from the folders of one node and of
// three nodes. They were killed before their first flush, so today's code replays their whole log.
func TestOpensDataOfReleases(t *testing.T) {
	needProcesses(t)
	opens := make(chan struct{}, len(releases)*len(clusters))
	t.Cleanup(func() {
		if len(opens) < cap(opens) { // -run has chosen some of the folders
			return
		}
		for _, d := range wanted {
			require.True(t, d.seen.Load(), "no answer differs any more: %s %s", d.request, d.place)
		}
	})

	for _, cluster := range clusters {
		t.Run(cluster.name, func(t *testing.T) {
			t.Parallel()
			eachRelease(t, anyRelease, func(t *testing.T, r release) {
				dir, written := r.unpack(t, cluster.name+".tar.gz")
				requirePortsAvoided(t, dir)
				o := open(t, dir, cluster.nodes, written)
				o.requireEqualDigests(t)
				o.requireAnswers(t, r, readAnswers(t, filepath.Join("testdata", r.commit, cluster.name+".json")))
				opens <- struct{}{}
			})
		})
	}
}

// requirePortsAvoided checks that no test can get a port that the recorded nodes in dir will dial.
func requirePortsAvoided(t *testing.T, dir string) {
	t.Helper()
	address := regexp.MustCompile(`127\.0\.0\.1:\d{5}`)
	for _, content := range contents(t, dir) {
		for _, found := range address.FindAllString(content, -1) {
			require.True(t, ports.IsRecorded(found), "add the port of %s to the list in package ports", found)
		}
	}
}

// Today's code reads the table files that a release has written: after an orderly stop, and after a kill that has left
// later writes only in the log.
func TestOpensFlushedStateOfReleases(t *testing.T) {
	needProcesses(t)
	for _, name := range []string{stoppedFolder, killedFolder} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			eachRelease(t, anyRelease, func(t *testing.T, r release) {
				dir, written := r.unpack(t, storedArchive)
				requireSoundTables(t, filepath.Join(dir, name, "n1"))
				open(t, filepath.Join(dir, name), 1, written).requireAnswers(t, r, readAnswers(t, filepath.Join(dir, name+".json")))
			})
		})
	}
}

// requireSoundTables checks that a data folder has table files, and that the records of its state agree with each other.
func requireSoundTables(t *testing.T, dataDir string) {
	t.Helper()
	tables, err := tableFiles(dataDir)
	require.NoError(t, err)
	require.NotEmpty(t, tables, "the release has not flushed its state")
	runToday(t, "cluster", "verify", dataDir, "--invariants")
}

// A folder with the debts that 0.4.0 has stored at level 10 opens whole, and the files that its mover has deleted come back.
func TestOpensFolderHeldAtLevel10(t *testing.T) {
	needProcesses(t)
	r, err := findRelease(holdingRelease)
	require.NoError(t, err)
	dir, written := r.unpack(t, heldArchive)
	recorded := readAnswers(t, filepath.Join(dir, stoppedFolder+".json"))
	requireSoundTables(t, filepath.Join(dir, stoppedFolder, "n1"))
	o := open(t, filepath.Join(dir, stoppedFolder), 1, written)
	o.requireAnswers(t, r, recorded)

	p := o.newPlayer(t, filepath.Join(dir, homeFolder))
	steps := []string{loginStep}
	restore := "$ dapple trash restore"
	for _, name := range heldNames() {
		steps = append(steps, movePrefix(name, name))
		restore += " s:" + name
	}
	require.NoError(t, p.succeed(t.Context(), append(steps, restore, `$ dapple mover --once --no-delete --folder "$dir"`)...))
	for _, name := range heldNames() {
		content, err := os.ReadFile(filepath.Join(p.variables["dir"], name, "s", name))
		require.NoError(t, err)
		require.Equal(t, name, string(content))
	}
}
