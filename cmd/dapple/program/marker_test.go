//go:build !windows

package program

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// expect runs a command, and checks its exit code and a part of what it prints.
func (l *laboratory) expect(words string, code int, text string) {
	l.t.Helper()
	got, out, problem := l.run(words)
	require.Equal(l.t, code, got, "%s: %s", words, problem)
	require.Contains(l.t, out+problem, text, words)
}

func TestRSEFollowsItsFolderButNotAClone(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"raw/a": "one", "b": "two"})
	l.expect("add data lab:all", 0, "created the RSE DATA")
	l.expect("rse add BACKUP backup", 0, "created the RSE BACKUP")
	require.NoError(t, os.CopyFS("shelf/clone", os.DirFS("data")))
	l.expect("add shelf/clone lab:all", cli.ExitConflict, "the same folder or a clone")
	l.expect("rse add INSIDE shelf/clone/raw", cli.ExitConflict, "overlaps with the RSE DATA")
	l.expect("rse add AROUND shelf", cli.ExitConflict, "overlaps with the RSE DATA")

	require.NoError(t, os.Rename("data", "data-2026"))
	l.expect("add data-2026 lab:all", 0, "the RSE DATA has moved")
	require.NoError(t, os.Rename("backup", "usb"))
	l.expect("rse add OTHER usb", cli.ExitConflict, "is the folder of the RSE BACKUP")
	l.expect("rse add BACKUP usb", 0, "the RSE BACKUP has moved")
	l.expect("rule add lab:all 2 * --wait", 0, "")
	require.Equal(t, "two", l.disk("usb")["lab/b"])

	require.NoError(t, os.Rename("usb", "new"))
	for _, address := range []string{"./new", "file://" + filepath.Join(l.top, "new")} {
		l.expect("rse protocol BACKUP "+address, 0, "")
		_, out, _ := l.run("rse protocols BACKUP -o {{.prefix}}")
		require.Equal(t, filepath.Join(l.top, "new")+"\n", out)
	}
}

func TestDeadDiskIsAwayUntilANewOneIsMarked(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "b": "two"})
	l.expect("add data lab:all", 0, "")
	l.expect("rse add BACKUP backup", 0, "")
	l.expect("rule add lab:all 2 * --wait", 0, "")
	require.NoError(t, os.RemoveAll("backup"))
	l.write("backup", map[string]string{"lab/a": "one"})

	l.expect("rule wait lab:all", exitFailure, "the copies at BACKUP do not count")
	l.expect("rse list", 0, "(away)")
	l.expect("put data/a lab:more --prefix more --rse BACKUP", exitFailure, "lacks the marker")
	l.expect("check --rse BACKUP --declare-lost --max-lost 100%", exitFailure, "lacks the marker")
	l.expect("rse mark BACKUP data", cli.ExitConflict, "overlaps with the RSE DATA")
	l.expect("rse mark BACKUP", cli.ExitConflict, "lacks 1 of the 2 files")
	require.Equal(t, map[string]string{"lab/a": "one"}, l.disk("backup"))

	require.NoError(t, os.Rename("backup", "new"))
	l.expect("rse mark BACKUP new --declare-lost", 0, "1 files are there, and 1 are missing")
	l.expect("rule wait lab:all", 0, "")
	require.Equal(t, "two", l.disk("new")["lab/b"])
	l.expect("verify lab:all", 0, "")
}

// The clone was made before the second file arrived, and the original disk is not mounted.
func TestRSEDoesNotFollowAStaleClone(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one"})
	l.expect("add data lab:all", 0, "")
	require.NoError(t, os.CopyFS("clone", os.DirFS("data")))
	l.write("data", map[string]string{"b": "two"})
	l.expect("add data lab:all", 0, "")
	require.NoError(t, os.Rename("data", "unmounted"))

	for _, words := range []string{"add clone lab:all", "rse add DATA clone"} {
		l.expect(words, cli.ExitConflict, "lacks 1 of the 2 files")
		l.expect("rse protocols DATA -o {{.prefix}}", 0, filepath.Join(l.top, "data"))
	}
	l.expect("add unmounted lab:all", 0, "the RSE DATA has moved")
}

func TestMarkCountsATruncatedFileAsMissing(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "b": "two"})
	l.expect("add data lab:all", 0, "")
	l.expect("rse add BACKUP backup", 0, "")
	l.expect("rule add lab:all 2 * --wait", 0, "")
	require.NoError(t, os.Truncate("backup/lab/b", 1))
	l.expect("rse mark BACKUP", cli.ExitConflict, "lacks 1 of the 2 files")
	l.expect("rse mark BACKUP --declare-lost", 0, "1 files are there, and 1 are missing")
	l.expect("rule wait lab:all", 0, "")
	require.Equal(t, "two", l.disk("backup")["lab/b"])

	// In a folder that was catalogued in place, another size may be its owner's edit.
	l.write("data", map[string]string{"a": "edited"})
	l.expect("rse mark DATA --declare-lost", 0, "1 files have another size")
	l.run("mover --once --folder data --folder backup")
	require.Equal(t, "edited", l.disk("data")["a"])
}

func TestRefusedMarkRecordsWhatItHasSeen(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "b": "two", "c": "three"})
	l.expect("add data lab:all", 0, "")
	refuse := func(words string, reports int, away bool) {
		t.Helper()
		l.expect(words, cli.ExitConflict, "of the 3 files")
		require.Equal(t, reports, strings.Count(l.prints("replica list-bad --state SUSPICIOUS --json"), "\n"), words)
		require.Equal(t, away, strings.Contains(l.prints("rse attribute DATA"), "storage_away"), words)
	}
	require.NoError(t, os.CopyFS("clone", os.DirFS("data")))
	require.NoError(t, os.Remove("clone/a"))
	refuse("rse mark DATA clone", 0, false)

	for _, words := range []string{"rse mark DATA", "rse mark DATA clone", "rse add DATA clone", "add clone lab:all"} {
		require.NoError(t, os.Rename("data", "unmounted"))
		require.NoError(t, os.Mkdir("data", 0o755))
		refuse(words, 0, true)
		require.NoError(t, os.Remove("data"))
		require.NoError(t, os.Rename("unmounted", "data"))
		l.expect("verify lab:all", 0, "")
	}

	require.NoError(t, os.Remove("data/a"))
	l.write("data", map[string]string{"b": "edited"})
	for range 2 {
		refuse("rse mark DATA", 2, false)
	}
	l.prints("rse attribute DATA --delete storage_marker")
	require.NoError(t, os.RemoveAll("data"))
	require.NoError(t, os.Mkdir("data", 0o755))
	refuse("rse mark DATA", 3, false)
}

func TestFolderThatAServerServesIsNoSecondCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "one"})
	l.expect("rse add DISK disk", 0, "")
	l.expect("put data lab:all --rse DISK", 0, "")
	server := httptest.NewServer(&webdav.Handler{FileSystem: webdav.Dir(filepath.Join(l.top, "disk")), LockSystem: webdav.NewMemLS()})
	t.Cleanup(server.Close)
	l.expect("rse add NAS "+server.URL, 0, "")
	l.expect("put data lab:all --rse NAS", exitFailure, "overlaps with the RSE DISK")
}

func TestMarkNamesSwappedDisks(t *testing.T) {
	l := newLaboratory(t, nil)
	l.expect("rse add A a", 0, "")
	l.expect("rse add B b", 0, "")
	for _, move := range [][2]string{{"a", "spare"}, {"b", "a"}, {"spare", "b"}} {
		require.NoError(t, os.Rename(move[0], move[1]))
	}
	l.expect("rse mark A --declare-lost", cli.ExitConflict, "is the folder of A, but has the marker of B: mount each disk")
	l.expect("rse mark A b", cli.ExitConflict, "is the folder of B, but has the marker of A: mount each disk")
}

func TestCheckMakesFilesSuspectOnlyInTheFolderOfTheRSE(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "b": "two"})
	l.expect("add data lab:all", 0, "")
	here, err := os.Getwd()
	require.NoError(t, err)
	countReports := func(folder string) int {
		l.expect("check --rse DATA --storage "+folder, cli.ExitFindings, "1 lost")
		_, out, _ := l.run("replica list-bad --state SUSPICIOUS --json")
		return strings.Count(out, "\n")
	}
	l.write("mirror"+here+"/data", map[string]string{"a": "one"})
	require.Zero(t, countReports(here+"/mirror"+here+"/data"))
	require.NoError(t, os.Remove("data/b"))
	require.NoError(t, os.Symlink("data", "link"))
	for _, folder := range []string{"/link", "/data"} {
		require.Equal(t, 1, countReports(here+folder))
	}
}

func TestGetMakesACopySuspectOnlyBesideItsMarker(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "b": "two", "c": "three"})
	l.expect("add data lab:all", 0, "")
	countReports := func() int {
		l.expect("get lab:all out", exitFailure, "")
		_, out, _ := l.run("replica list-bad --state SUSPICIOUS --json")
		return strings.Count(out, "\n")
	}
	require.NoError(t, os.Rename("data", "away"))
	require.Zero(t, countReports())
	require.NoError(t, os.Rename("away", "data"))
	require.NoError(t, os.Remove("data/a"))
	l.write("data", map[string]string{"b": "TWO"})
	for range 2 {
		require.Equal(t, 2, countReports())
	}

	require.NoError(t, os.Rename("data", "away"))
	l.expect("did delete lab:c", 0, "no original of lab:c remains")
}

func TestPutMakesACopySuspectUnlessItUploadsThatCopyAgain(t *testing.T) {
	testrun.Slow(t)
	l := newTwoCopies(t)
	l.prints("did reopen lab:all")
	suspects := func() []string {
		return strings.Fields(l.prints("replica list-bad --state SUSPICIOUS -o {{.rse}}:{{.name}}"))
	}
	require.NoError(t, os.Remove("a/lab/one"))
	require.NoError(t, os.Truncate("a/lab/deep/three", 1))
	for range 2 {
		l.expect("put data lab:all --rse A", cli.ExitConflict, "has 1 bytes instead of 3")
		require.Equal(t, []string{"A:deep/three"}, suspects())
	}
	require.NoError(t, os.Remove("a/lab/one"))
	require.NoError(t, os.Remove("b/lab/one"))
	l.prints("rse add C c")
	l.prints("rse update A --no-write")
	l.prints("rse update B --no-write")
	l.prints("put data lab:all")
	require.ElementsMatch(t, []string{"A:deep/three", "A:one", "B:one"}, suspects())
}

func TestDrainFindsLastCopiesInTheTrash(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "one", "deleted": "two"})
	l.expect("add data lab:all", 0, "")
	l.expect("rse add BACKUP backup", 0, "")
	_, rule, _ := l.run("rule add lab:all 1 BACKUP --wait")
	l.expect("did delete lab:deleted", 0, "")
	l.expect("rule update "+strings.TrimSpace(rule)+" --lifetime 1s", 0, "")
	require.Eventually(t, func() bool {
		l.run("mover --once --greedy --named-folders")
		_, err := os.Stat("backup/lab/a")
		return err != nil
	}, time.Minute, 100*time.Millisecond)
	l.expect("rse update BACKUP --no-write", 0, "")

	require.NoError(t, os.Rename("data", "away"))
	l.expect("rse drain BACKUP", exitFailure, "the last good copies of 1 files, such as lab:a")
	require.NoError(t, os.Rename("away", "data"))
	l.expect("rse drain BACKUP", exitFailure, "its trash keeps 1 file as last copies")
	l.prints("trash empty lab:deleted --yes")
	l.expect("rse drain BACKUP", 0, "may be switched off")
	l.expect("did delete lab:a", 0, "")
	l.expect("rse drain BACKUP", exitFailure, "its trash keeps 1 file as last copies") // until the deletion expires
}
