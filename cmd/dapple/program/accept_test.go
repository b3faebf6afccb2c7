package program

import (
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestAcceptedEditReachesTheBackupAndIsUndone(t *testing.T) {
	l := newBackedUp(t, map[string]string{"edited": "old", "kept": "1"})
	l.writeAt("data/edited", "new content", time.Minute)
	l.expect("add data lab:all --accept --yes", 0, "1 to replace")
	l.prints("rule wait lab:all")
	require.Equal(t, map[string]string{"edited": "new content", "kept": "1"}, l.stored("backup/lab"))

	l.prints("trash restore --replace lab:edited")
	require.Equal(t, map[string]string{"edited": "old", "kept": "1"}, l.stored("backup/lab"))
	require.Equal(t, map[string]string{"edited": "old", "kept": "1"}, l.stored("data"))
	l.expect("rule wait lab:all", 0, "all 4 copies")
	l.prints("verify lab:all")
	require.ElementsMatch(t, []string{"edited", "kept"}, l.names("lab:all"))
}

func TestRefusedAcceptChangesNoDisk(t *testing.T) {
	l := newBackedUp(t, map[string]string{"edited": "old"})
	l.writeAt("data/edited", "new content", time.Minute)
	l.prints("did close lab:all")
	before := l.disk(l.top)
	l.expect("add data lab:all --accept --yes", cli.ExitConflict, "closed")
	require.Equal(t, before, l.disk(l.top))
	require.Equal(t, []string{"edited"}, l.names("lab:all"))
}

func TestDeletedFileKeepsItsOriginal(t *testing.T) {
	files := map[string]string{"deleted": "1", "kept": "2"}
	l := newBackedUp(t, files)
	l.prints("did delete lab:deleted")
	require.Equal(t, []string{"kept"}, l.names("lab:all"))
	require.Equal(t, files, l.disk("data"))
	_, err := os.Stat("backup/lab/deleted")
	require.ErrorIs(t, err, os.ErrNotExist)
}

func TestUndoKeepsEditsThatHaveNoOtherCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"sub/a #1%": "old", "again": "first", "other": "1"})
	l.prints("add data lab:all --prefix run1")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.writeAt("data/sub/a #1%", "accepted", time.Minute)
	l.writeAt("data/again", "second", time.Minute)
	l.expect("add data lab:all --accept --yes", 0, "added 2 files (14 B) to lab:all, 1 unchanged")
	l.writeAt("data/again", "never accepted", time.Minute)
	l.writeAt("data/other", "unrelated", time.Minute)

	require.NoError(t, os.Rename("data", "away"))
	l.expect("trash restore --replace lab:*", cli.ExitConflict, "nothing was changed")
	require.NoError(t, os.Rename("away", "data"))
	l.prints("rse update DATA --no-write")
	l.expect("trash restore --replace lab:*", cli.ExitConflict, "nothing was changed, because DATA is closed for writing")
	l.prints("rse update DATA --write")

	l.expect("trash restore --replace lab:*", 0, "data/.dapple-trash/replaced-")
	require.Equal(t, map[string]string{"sub/a #1%": "old", "again": "first", "other": "unrelated"}, l.stored("data"))
	require.ElementsMatch(t, []string{"accepted", "never accepted"}, slices.Collect(maps.Values(l.disk("data/.dapple-trash"))))
	l.expect("add data lab:all", cli.ExitFindings, "added 0 files (0 B) to lab:all, 2 unchanged, 1 changed, 0 missing")
}

func TestAcceptLeavesAnOriginalOfAnotherFolder(t *testing.T) {
	files := map[string]string{"cal": "same"}
	l := newBackedUp(t, files)
	l.write("run2", files)
	l.prints("add run2 lab:run2")
	l.writeAt("run2/cal", "edited", time.Minute)
	for _, named := range []string{"", " cal"} {
		l.expect("add run2 lab:run2 --accept --yes"+named, cli.ExitFindings, "leave cal: the catalogued folder DATA has this file too")
	}
	require.Equal(t, files, l.stored("backup/lab"))
	l.expect("add data lab:all", 0, "1 unchanged")
}

func TestSharedFileIsAcceptedOnceItHasLeftTheOtherFolder(t *testing.T) {
	l := newLaboratory(t, map[string]string{"cal": "same"})
	l.write("run2", map[string]string{"cal": "same"})
	l.prints("add data lab:all")
	l.prints("add run2 lab:run2")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 1 DISK2 --wait")
	l.writeAt("run2/cal", "edited", time.Minute)
	l.expect("add run2 lab:run2 --accept --yes", cli.ExitFindings, "move it out of DATA")
	require.NoError(t, os.Rename("data/cal", "shelf"))
	l.prints("add data lab:all --accept --yes")
	l.prints("add run2 lab:run2 --accept --yes")
	l.prints("rule wait lab:all")
	require.Equal(t, map[string]string{"cal": "edited"}, l.stored("backup/lab"))
}

func TestAdviceFinishesAnUndo(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "old"})
	l.writeAt("data/a", "edited", time.Minute)
	l.prints("add data lab:all --accept --yes")
	l.prints("rule wait lab:all")
	old := strings.TrimSpace(l.prints("trash list lab:a -o {{.id}}"))
	l.prints("did meta lab:a availability=WITHDRAWN") // the first step of a run that is then killed
	l.expect("trash restore --replace lab:a", cli.ExitConflict, "dapple trash restore --wait")
	l.prints("did meta lab:a availability=AVAILABLE")

	require.NoError(t, os.Remove("data/a"))
	l.write("data", map[string]string{"a/file": "a folder in the way"})
	l.expect("trash restore --replace "+old, exitFailure, "move the edited file away")
	require.NoError(t, os.Rename("data/a", "shelf"))
	l.prints("get lab:a data")
	l.prints("add data lab:all")
	l.expect("rule wait lab:all", 0, "all 2 copies")
	require.Equal(t, map[string]string{"a": "old"}, l.stored("data"))
	require.Equal(t, map[string]string{"a": "old"}, l.stored("backup/lab"))
}

func TestAddDoesNotAttachTheCopyOfARule(t *testing.T) {
	l := newBackedUp(t, map[string]string{"copied": "1", "same": "2"})
	l.write("run2", map[string]string{"own": "3", "same": "2"})
	l.prints("add run2 lab:run2")
	l.prints("rule add lab:all 1 RUN2 --wait")
	require.Contains(t, l.stored("run2"), "copied")
	l.expect("add run2 lab:run2", 0, "dapple did attach lab:run2 lab:copied")
	l.writeAt("run2/copied", "new data", time.Minute)
	l.expect("add run2 lab:run2", cli.ExitFindings, "changed: copied")
	require.ElementsMatch(t, []string{"own", "same"}, l.names("lab:run2"))
	l.write("run2", map[string]string{"copied": "1"})

	// Originals still join a second dataset, also after a check or a repair.
	l.prints("verify lab:all")
	l.prints("add run2 lab:second")
	require.ElementsMatch(t, []string{"own", "same"}, l.names("lab:second"))
	require.NoError(t, os.Remove("data/copied"))
	l.prints("replica bad DATA lab:copied --reason gone")
	l.prints("rule wait lab:all")
	l.expect("add data lab:third", 0, "added 2 files")
}

func TestRestoreIgnoresAnOlderContentAtAnotherRSE(t *testing.T) {
	testrun.Slow(t)
	l := newBackedUp(t, map[string]string{"f": "old"})
	l.prints("rse add DISK3 third")
	l.prints("rule add lab:f 1 DISK3 --wait")
	l.prints("did delete lab:f")
	l.prints("rse update DISK3 --no-write")
	l.writeAt("data/f", "newer", -time.Minute)
	l.prints("add data lab:all")
	l.prints("rule wait lab:all")
	l.prints("did delete lab:f")
	l.prints("rse update DISK3 --write")
	l.prints("trash restore lab:f --wait")
	require.Equal(t, map[string]string{"f": "newer"}, l.stored("backup/lab"))
}
