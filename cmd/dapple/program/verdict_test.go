//go:build !windows

package program

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// newBackedUp returns a laboratory whose files are in the catalogued folder data, and in backup/lab.
func newBackedUp(t *testing.T, files map[string]string) *laboratory {
	t.Helper()
	l := newLaboratory(t, files)
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 2 * --wait")
	return l
}

func TestFindingsOfVerifyAreRepaired(t *testing.T) {
	files := map[string]string{"rotten": "1", "forged": "\x01\x01\x01"}
	for i := range 101 { // more than movers declare bad in an hour by themselves
		files[fmt.Sprint("sub/", i)] = "gone"
	}
	l := newBackedUp(t, files)
	l.write("backup/lab", map[string]string{"forged": "\x00\x03\x00"}) // the same Adler-32
	require.NoError(t, os.RemoveAll("backup/lab/sub"))
	l.expect("verify lab:all", cli.ExitFindings, "1 damaged, 0 changed, 101 missing")
	l.expect("did show lab:all --complete", 0, "yes, but 102 replicas are")
	l.expect("rule wait lab:all", 0, "all 206 copies")
	require.Equal(t, files, l.disk("backup/lab"))

	l.write("backup/lab", map[string]string{"rotten": "X"})
	l.expect("verify lab:rotten", cli.ExitFindings, "1 damaged")
	l.expect("mover --once --folder data --folder backup", 0, "1 copied")
	require.Equal(t, files, l.disk("backup/lab"))
}

func TestNoAllClearWhileAFindingStays(t *testing.T) {
	files := map[string]string{"original": "1", "both": "2", "edited": "3"}
	l := newBackedUp(t, files)
	l.write("data", map[string]string{"original": "X", "both": "X"})
	require.NoError(t, os.Remove("backup/lab/both"))
	l.writeAt("backup/lab/edited", "more", time.Minute)
	before := l.disk(l.top)
	for range 2 {
		l.expect("verify lab:all", cli.ExitFindings, "2 damaged, 1 changed, 1 missing")
	}
	require.Equal(t, 4, strings.Count(l.prints("replica list-bad --state SUSPICIOUS -o {{.name}}"), "\n"))
	l.expect("rule wait lab:all", exitFailure, "4 of 6 copies are not good")
	l.expect("mover --once --folder data --folder backup", cli.ExitFindings, "4 copies are damaged, changed or missing")
	require.Equal(t, before, l.disk(l.top))

	l.write("data", files)
	l.expect("verify lab:all --rses DATA", 0, "")
	l.expect("rule wait lab:all", exitFailure, "1 of 6 copies are not good, such as lab:edited at DISK2")
	require.Equal(t, map[string]string{"original": "1", "both": "2", "edited": "more"}, l.disk("backup/lab"))
}

// Scripts rely on exit code 0 when all jobs are done, and a report of a failed read proves no damage.
func TestMoverSucceedsDespiteASuspicion(t *testing.T) {
	l := newBackedUp(t, map[string]string{"file": "1"})
	l.prints("replica suspicious DISK2 lab:file --reason timeout")
	l.prints("mover --once --folder data --folder backup")
}

func TestMoverFailsWhileAFailedCopyIsMissing(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("rule add lab:all 2 *")
	l.write("backup", map[string]string{"lab": "a file in the way of the folder"})
	for range 2 {
		l.fails(exitFailure, "tried again later", "mover --once --folder data --folder backup")
	}
}

func TestDiskThatIsAwayTakesOneLine(t *testing.T) {
	l := newBackedUp(t, map[string]string{"a": "1", "b": "2"})
	require.NoError(t, os.Rename("backup", "shelf"))
	l.write("data", map[string]string{"new": "3"})
	l.prints("add data lab:all")
	numbers, found := l.report(cli.ExitFindings, "verify lab:all")
	require.Equal(t, []string{"away  DISK2"}, found)
	require.Subset(t, numbers, map[string]any{"away": 3.0, "damaged": 0.0, "missing": 0.0})
	l.expect("did show lab:all --complete", 0, "yes, but 2 replicas are")

	require.NoError(t, os.Rename("shelf", "backup"))
	l.expect("rule wait lab:all", 0, "all 6 copies")
	require.NoError(t, os.Rename("data", "shelf"))
	l.expect("verify lab:all --rses DISK2", 0, "")
	l.expect("rule wait lab:all", exitFailure, "the copies at DATA do not count")
}

func TestStrangerChangesNoVerdict(t *testing.T) {
	l := newLaboratory(t, map[string]string{"a": "1", "b": "2", "lost": "3"})
	l.prints("add data lab:all")
	l.prints("did add lab:two lab:a lab:b")
	l.prints("rse add C_SCRATCHDISK scratch")
	l.prints("replica bad DATA lab:lost --reason rot")
	l.prints("verify lab:a")
	l.becomeJoe()
	l.prints("context use default")
	joe, err := client.New(client.Config{URLs: l.urls, User: "joe", Password: "joe's password", Account: "joe"})
	require.NoError(t, err)
	defer joe.Close()
	for file, err := range joe.ListReplicas(t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{{Scope: "lab", Name: "all"}}, AllStates: true}) {
		require.NoError(t, err)
		claim := client.NewFile{Scope: "lab", Name: file.Name, Bytes: file.Bytes, Adler32: file.Adler32, MD5: file.MD5, State: map[string]string{"b": "C"}[file.Name]}
		require.NoError(t, joe.AddReplicas(t.Context(), "C_SCRATCHDISK", []client.NewFile{claim}))
	}
	for range 3 {
		_, err = joe.DeclareSuspiciousAt(t.Context(), "DATA", []client.DIDName{{Scope: "lab", Name: "a"}, {Scope: "lab", Name: "b"}}, "found by dapple verify: x")
		require.NoError(t, err)
	}
	require.Contains(t, l.prints("did show lab:a --verification --json"), `"verified":1`)
	require.Regexp(t, `complete: +yes\n`, l.prints("did show lab:two --complete"))
	l.expect("did show lab:all --complete", 0, "no: 1 of 3 files has no available replica")
	l.expect("verify lab:two", 0, "2 copies that only a stranger has registered")
	l.fails(cli.ExitFailure, "", "get lab:lost copy")
}
