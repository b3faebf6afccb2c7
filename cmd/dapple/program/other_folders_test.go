//go:build !windows

package program

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestFolderOfAnotherScopeGetsFilesOnlyByName(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.write("p2", map[string]string{"b": "2"})
	l.prints("add p2 p2:all")
	l.write(".", map[string]string{"c": "3"})
	l.fails(cli.ExitConflict, "DATA is a catalogued folder of other scopes", "rule add p2:all 2 * --wait")
	l.fails(cli.ExitFailure, "--rse DATA", "put c new:all")
	require.Equal(t, map[string]string{"a": "1"}, l.disk("data"))

	l.prints("rse add DISK2 backup")
	l.prints("put c lab:all")
	l.prints("rule add lab:all 2 * --wait")
	require.Equal(t, map[string]string{"a": "1", "c": "3"}, l.disk("data"))
	require.Equal(t, map[string]string{"b": "2"}, l.disk("p2"))

	l.prints("rule add p2:all 2 P2|DATA --wait")
	require.FileExists(t, "data/b")
	l.prints("add p2 lab:more")
	require.Contains(t, l.prints("rse attribute P2"), "p2:*,lab:*")
}

func TestAddRefusesAFolderWithItsBackupInside(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "sub/b": "2"})
	l.prints("rse add INSIDE data/backup")
	l.fails(cli.ExitConflict, "contains the RSE INSIDE, so a copy there would not be a second copy", "add data lab:all")
	require.Equal(t, "INSIDE\n", l.prints("rse list -o {{.rse}}"))
	l.prints("add data/sub lab:all")
}

// stopAt collects output, and ends a command when it has printed a text.
type stopAt struct {
	strings.Builder
	text string
	stop func()
}

func (s *stopAt) Write(b []byte) (int, error) {
	if strings.Contains(string(b), s.text) {
		s.stop()
	}
	return s.Builder.Write(b)
}

func TestWaitNamesTheCopyThatHasFailedBefore(t *testing.T) {
	testrun.OnlyLong(t)
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.write("second", map[string]string{"clash": "registered"})
	l.prints("add second lab:all")
	l.write("data", map[string]string{"clash": "mine"})
	l.fails(cli.ExitFailure, "move it away", "rule add lab:all 2 * --wait")

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	said := &stopAt{text: "tried again", stop: cancel}
	require.NotZero(t, run(ctx, []string{"rule", "wait", "lab:all"}, io.Discard, said))
	require.Regexp(t, "the copy of lab:clash to DATA has failed: .*move it away", said.String())

	code, out, _ := l.run("add data lab:all")
	require.Equal(t, cli.ExitFailure, code)
	require.Contains(t, out, "not added: clash: a copy of lab:clash, which differs, is to get this path")
}

func TestSlipsOfTheFirstDay(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2"})
	l.prints("add data lab:all")
	l.fails(cli.ExitUsage, "put it in quotes: '*'", "rule add lab:all 2 backup data --wait")
	l.fails(cli.ExitUsage, "dapple rule add SCOPE:NAME COPIES '*'", "rule add lab:all * 2")
	l.fails(cli.ExitFailure, "dapple rse add DISK3 b3", "rse add disk3 b3")
	l.fails(cli.ExitFailure, "dapple rse add DISK3 ./b3", "rse add ./b3 DISK3")
	l.fails(cli.ExitFailure, "data/a is a file, but the target must be a folder", "get lab:all data/a")

	require.NoError(t, os.WriteFile("data/a", []byte("much longer"), 0o600))
	require.NoError(t, os.WriteFile("data/b", nil, 0o600))
	_, out, _ := l.run("verify lab:all")
	require.Contains(t, out, "it has more bytes than the 1 that the catalogue says")
	require.Contains(t, out, "it has 0 bytes, the catalogue says 1")

	l.becomeJoe()
	require.NoError(t, os.Mkdir("unnamed", 0o755))
	l.prints("rse add UNNAMED --context default --protocol file://localhost" + l.top + "/unnamed")
	l.fails(cli.ExitFailure, "you have not named its folder: add --folder "+l.top+"/unnamed; joe also has no quota there", "put data/a joe:all")
}

// The reason of a check must not pass for the word of a person, or a mover would replace the file.
func TestFileThatIsPutBackAfterACheckStays(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2", "c": "3"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 2 * --wait")
	require.NoError(t, os.Remove("data/a"))
	folder, err := filepath.Abs("data")
	require.NoError(t, err)
	l.expect("check --rse DATA --storage "+folder+" --min-age 0s --max-lost 100% --declare-lost --reason audit", cli.ExitFindings, "1 declared bad")
	l.write("data", map[string]string{"a": "an older version"})
	require.NoError(t, os.Chtimes("data/a", time.Time{}, time.Now().Add(-time.Hour)))
	var out strings.Builder
	run(t.Context(), []string{"mover", "--once", "--folder", "data", "--folder", "backup"}, &out, &out)
	require.Contains(t, out.String(), "catalogued in place")
	require.Equal(t, "an older version", l.disk("data")["a"])
}

// On another computer, the folders of the RSEs do not exist.
func TestGetWarnsOnceOfAFolderThatIsNotHere(t *testing.T) {
	files := map[string]string{"a": "1", "b": "2", "c": "3"}
	l := newBackedUp(t, files)
	for _, folder := range []string{"data", "backup"} { // either may be the first source of a file
		require.NoError(t, os.Rename(folder, "away"))
		code, _, said := l.run("get lab:all from-not-" + folder)
		require.Zero(t, code, said)
		require.Equal(t, files, l.disk("from-not-"+folder))
		require.LessOrEqual(t, strings.Count(said, "warning"), 1)
		require.NoError(t, os.Rename("away", folder))
	}
	require.NoError(t, os.Rename("data", "away"))
	l.expect("get lab:a nowhere --rses DATA", exitFailure, l.top+"/data/a is missing on this host")
}
