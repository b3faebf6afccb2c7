//go:build !windows

package program

import (
	"os"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestAddAndPutLeaveOutWhatIsNotData(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a.dat": "a", "old.tmp": "old", ".DS_Store": "x", "lost+found/1": "x", "d/~$a.xlsx": "x"})
	require.Contains(t, l.prints("add data lab:all"), "added 2 files (4 B) to lab:all, 0 unchanged, 0 changed, 0 missing, 3 excluded")

	l.write("data", map[string]string{"d/new.tmp": "x", "cache/1": "x", "b.dat": "b", ".DS_Store": "changed"})
	numbers, found := l.report(0, "add data lab:all --exclude *.tmp --exclude cache/")
	require.Empty(t, found, "a nightly job is quiet")
	require.Subset(t, numbers, map[string]any{"added": 1.0, "unchanged": 2.0, "excluded": 5.0})
	require.Equal(t, []string{"a.dat", "b.dat", "old.tmp"}, l.names("lab:all"))
	l.fails(cli.ExitUsage, "not a valid pattern", "add data lab:all --exclude [")

	l.prints("rse add DISK2 backup")
	l.write("run", map[string]string{"c.dat": "c", "c.tmp": "x", "Thumbs.db": "x"})
	l.write("named", map[string]string{"d.tmp": "x", "desktop.ini": "wanted"})
	l.fails(0, "left out 3", "put run named/d.tmp named/desktop.ini lab:run --rse DISK2 --exclude *.tmp")
	require.Equal(t, map[string]string{"c.dat": "c", "desktop.ini": "wanted"}, l.disk("backup/lab"))
	l.fails(cli.ExitUsage, "not supported", "put run lab:run --exclude **/a")
}

func TestAddLeavesUnfinishedFilesForItsNextRun(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"done": "done"})
	l.fails(cli.ExitUsage, "negative", "add data lab:all --min-age=-1h")
	l.writeAt("data/young", "young", -time.Minute)
	l.writeAt("data/fast clock", "ahead", 10*time.Minute)
	l.writeAt("data/wrong clock", "ahead", 24*time.Hour)
	_, found := l.report(0, "add data lab:all --min-age 1h")
	require.Equal(t, []string{"skipped done", "skipped fast clock", "skipped wrong clock", "skipped young"}, found, "all were just written")
	l.prints("add data lab:all --min-age 1ns")
	require.Equal(t, []string{"done", "fast clock", "wrong clock", "young"}, l.names("lab:all"))
	if runtime.GOOS != "linux" {
		return
	}

	l.write("data", map[string]string{"movie": "frame 1", "viewed": "read only"})
	viewer, err := os.Open("data/viewed")
	require.NoError(t, err)
	defer viewer.Close()
	camera, err := os.OpenFile("data/movie", os.O_WRONLY|os.O_APPEND, 0)
	require.NoError(t, err)
	require.Contains(t, l.prints("add data lab:all --ignore-skipped"), "skipped: movie: another program has it open for writing, so it is left for the next run\nadded 1 file")
	_, err = camera.WriteString(", frame 2")
	require.NoError(t, err)
	require.NoError(t, camera.Close())
	require.Contains(t, l.prints("add data lab:all"), "added 1 file (16 B)")
}

func TestAddDryRunChangesNothing(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "a", "Thumbs.db": "x"})
	dryRun := func(code int, dataset string, want ...string) {
		t.Helper()
		before := l.prints("changes")
		_, found := l.report(code, "add data "+dataset+" --dry-run")
		require.Equal(t, want, found)
		require.Equal(t, before, l.prints("changes"))
	}
	dryRun(0, "lab:all", "excluded Thumbs.db", "new a")
	require.Contains(t, l.prints("add data lab:all --dry-run"), "would add 1 file (1 B) to lab:all")
	require.Empty(t, l.prints("rse list"))
	l.prints("add data lab:all")
	dryRun(0, "lab:other", "excluded Thumbs.db", "new a")
	l.write("data", map[string]string{"a": "longer", "b": "b"})
	dryRun(21, "lab:all", "changed a", "excluded Thumbs.db", "new b")
	l.prints("did close lab:all")
	l.fails(cli.ExitConflict, "is closed", "add data lab:all --dry-run")
}

func TestOddNamesDoNotBlockAdd(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{
		"a": "1", "b": "2", ".nfs-notes": "3", "Icon\r": "", ".snapshot/hourly/a": "1", ".zfs/snapshot/1/a": "1", "@eaDir/a": "1", "#recycle/a": "1", ".nfs000000000189806400000085": "1",
	})
	l.prints("add data lab:all")
	require.Equal(t, []string{".nfs-notes", "a", "b"}, l.names("lab:all"))
	l.write("data", map[string]string{"bell\a": "x"})
	require.NoError(t, os.Remove("data/b"))
	_, out, said := l.run("add data lab:all --accept --yes b")
	require.Contains(t, out+said, "control character")
	require.Equal(t, []string{".nfs-notes", "a"}, l.names("lab:all"), said)
}
