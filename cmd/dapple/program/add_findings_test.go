//go:build !windows

package program

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

func (l *laboratory) requireAllClear() {
	l.t.Helper()
	l.prints("rule wait lab:all")
	l.prints(moverOnce)
	require.Regexp(l.t, `complete: +yes\n`, l.prints("did show lab:all --complete"))
}

func TestFindingsOfAddCountUntilTheFilesAreBack(t *testing.T) {
	files := map[string]string{"sub/deleted": "1", "edited": "2", "rotten": "3", "kept": "4"}
	l := newBackedUp(t, files)
	require.NoError(t, os.Rename("data/sub", "shelf"))
	l.writeAt("data/edited", "more", time.Minute)
	l.write("data", map[string]string{"rotten": "X"})
	before := l.disk(l.top)
	l.expect("add data lab:all --dry-run", cli.ExitFindings, "2 changed, 1 missing")
	l.expect("add data lab:all --dry-run --accept", cli.ExitFindings, "2 changed, 1 missing")
	l.requireAllClear()

	l.expect("add data lab:all", cli.ExitFindings, "2 changed, 1 missing")
	l.expect("rule wait lab:all", exitFailure, "3 of 8 copies are not good")
	l.expect(moverOnce, cli.ExitFindings, "3 copies are damaged, changed or missing")
	l.expect("did show lab:all --complete", 0, "yes, but 3 replicas are")
	require.Equal(t, before, l.disk(l.top))

	require.NoError(t, os.Rename("shelf", "data/sub"))
	l.write("data", map[string]string{"edited": "2", "rotten": "3"})
	l.expect("add data lab:all", 0, "4 unchanged")
	l.requireAllClear()
}

func TestFindingsOfAddCountAfterItsFailure(t *testing.T) {
	l := newBackedUp(t, map[string]string{"deleted": "1", "kept": "2"})
	l.prints("did close lab:all")
	require.NoError(t, os.Remove("data/deleted"))
	l.write("data", map[string]string{"new": "3"})
	l.expect("add data lab:all", cli.ExitConflict, "is closed")
	l.expect("rule wait lab:all", exitFailure, "1 of 4 copies are not good")
}

func TestFindingsOfAddEndWhenTheyAreAccepted(t *testing.T) {
	l := newBackedUp(t, map[string]string{"deleted": "1", "edited": "2"})
	require.NoError(t, os.Remove("data/deleted"))
	l.writeAt("data/edited", "more", time.Minute)
	l.expect("add data lab:all --accept", cli.ExitUsage, "add --yes")
	l.expect("rule wait lab:all", exitFailure, "2 of 4 copies are not good")

	l.prints("did delete lab:deleted")
	l.prints("add data lab:all --accept --yes")
	l.requireAllClear()
	require.Equal(t, map[string]string{"edited": "more"}, l.stored("backup/lab"))
}

func TestDamageThatAcceptFindsElsewhereIsRecorded(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1"})
	require.NoError(t, os.Rename("data/a", "shelf"))
	l.write("backup/lab", map[string]string{"a": "X"})
	l.expect("add data lab:all --accept --yes", cli.ExitFindings, "no other good copy")
	l.expect(moverOnce, cli.ExitFindings, "2 copies are damaged, changed or missing")

	require.NoError(t, os.Rename("shelf", "data/a"))
	l.prints("add data lab:all")
	l.requireAllClear()
	require.Equal(t, map[string]string{"a": "1"}, l.disk("backup/lab"))
}

func TestAddReadsAFileThatVerifyHasFoundDamaged(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1"})
	info, err := os.Stat("data/a")
	require.NoError(t, err)
	l.write("data", map[string]string{"a": "X"})
	require.NoError(t, os.Chtimes("data/a", time.Time{}, info.ModTime()))
	l.expect("verify lab:all", cli.ExitFindings, "1 damaged")
	l.expect("add data lab:all", cli.ExitFindings, "1 changed")
}
