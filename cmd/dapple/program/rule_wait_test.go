//go:build !windows

package program

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
	"github.com/dapple-catalogue/dapple/tools/storage/localcopies"
)

// follow runs a command that must fail, and then the command that its last line names.
func (l *laboratory) follow(words, reason, flags string) {
	l.t.Helper()
	l.prints(l.advice(words, reason) + flags)
}

func (l *laboratory) advice(words, reason string) string {
	l.t.Helper()
	code, _, problem := l.run(words)
	require.Equal(l.t, cli.ExitFailure, code, problem)
	require.Contains(l.t, problem, reason)
	return strings.TrimPrefix(problem[strings.LastIndex(problem, "\n  ")+3:], "dapple ")
}

func TestShortFormOfRSEAdd(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"file": ""})
	require.Contains(t, l.prints("rse add DISK2 mnt/backup --json"), `"prefix":"`+l.top+`/mnt/backup"`)
	require.DirExists(t, "mnt/backup")
	l.prints("rse add DISK2 file://" + l.top + "/mnt/backup/")
	require.Contains(t, l.prints("rse add NAS https://nas.invalid/dav --json"), `"port":443,"prefix":"/dav","impl":"rucio.rse.protocols.webdav.Default"`)
	l.prints("rse add OLD --protocol file:///old")
	require.Equal(t, "DISK2\nNAS\n", l.prints("usage root -o {{.rse}}"), "only the short form gives a quota")

	for words, message := range map[string]string{
		"DISK2 elsewhere": "another location", "OLD elsewhere": "another location", "DISK3 mnt/backup/below": "overlaps with the RSE DISK2",
		"DISK3 mnt": "overlaps with the RSE DISK2", "DISK3 davs://NAS.invalid:443/dav/x": "overlaps with the RSE NAS",
	} {
		l.fails(cli.ExitConflict, message, "rse add "+words)
	}
	require.NoError(t, os.Symlink("nowhere", "broken"))
	for words, message := range map[string]string{
		"data/file": "is a file", "nas:/share": "neither a URL", "~/x": "neither a URL", "http://joe:pw@nas.invalid/": "password", "ftp://nas.invalid/": "not by ftp",
		"http:///x": "no host", "file://nas/x": "names the host", "http://nas.invalid/a#b": "%23", "x --volatile": "does not go with", "broken": "leads nowhere",
	} {
		l.fails(cli.ExitUsage, message, "rse add NEW "+words)
	}
	l.fails(cli.ExitFailure, "no RSE can be called", "rse add lower elsewhere")
	require.NoDirExists(t, "elsewhere")
	l.becomeJoe()
	l.fails(cli.ExitDenied, "joe may not add RSEs", "rse add JOES elsewhere")
}

func TestFileAddressWithoutHostCanBeChanged(t *testing.T) {
	l := newLaboratory(t, nil)
	l.prints("rse add P --protocol file:///a")
	l.prints("rse set-protocol P file:///b")
	require.Equal(t, "/b\n", l.prints("rse protocols P -o {{.prefix}}"))
	l.prints("rse import " + writeFile(t, l.prints("rse export")))
	l.prints("rse delete-protocol P file:///b")
	require.Empty(t, l.prints("rse protocols P -o {{.prefix}}"))
}

func TestWaitCopiesToTheBackupDisk(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, labFiles())
	l.prints("add data lab:all")
	for i := range 12 { // a rule must not choose these
		l.write(fmt.Sprint("photos", i), map[string]string{fmt.Sprint(i): ""})
		l.prints(fmt.Sprintf("add photos%d lab:photos", i))
	}
	l.prints("rse add DISK2 backup")
	l.fails(cli.ExitNotFound, "lab:all has no rule", "rule wait lab:all")
	l.fails(cli.ExitUsage, "goes with --wait", "rule add lab:all 2 * --folder backup")
	var rule client.Rule
	require.NoError(t, json.Unmarshal([]byte(l.prints("rule add lab:all 2 * --wait --json")), &rule))
	require.Equal(t, "OK", rule.State)
	require.Equal(t, labFiles(), l.disk("backup/lab"))
	require.Equal(t, rule.ID+"\n", l.prints("rule add lab:all 2 * --wait"))
	l.fails(cli.ExitConflict, "", "rule add lab:all 2 *")
	l.fails(cli.ExitConflict, "", "rule add lab:all 2 * --wait --lifetime 1d")
	require.Contains(t, l.prints("rule add lab:all 1 DATA --json"), `"state":"OK"`)

	l.write("data", map[string]string{"late": "late"})
	_, _, said := l.run("add data lab:all")
	require.Contains(t, said, "dapple rule wait lab:all")
	require.NoError(t, os.Rename("backup", "away"))
	require.NoError(t, os.Mkdir("backup", 0o755))
	next := l.advice("rule wait "+rule.ID[:8], "lacks the marker of DISK2: mount its disk")
	require.Empty(t, l.disk("backup"))
	require.NoError(t, os.Remove("backup"))
	require.NoError(t, os.Rename("away", "backup"))
	l.prints(next)
	require.Equal(t, l.disk("data"), l.disk("backup/lab"))
}

func TestWaitNamesTheMissingCommand(t *testing.T) {
	testrun.Slow(t)
	l := newLaboratory(t, map[string]string{"a b": "content"})
	l.prints("add data lab:all")

	require.NoError(t, os.Mkdir("unnamed", 0o755))
	l.prints("rse add UNNAMED --protocol file://localhost" + l.top + "/unnamed")
	l.fails(cli.ExitConflict, "dapple account quota root UNNAMED", "rule add lab:all 2 * --wait")
	l.prints("account limit root UNNAMED 10")
	next := l.advice("rule add lab:all 2 * --wait", "only folders that you have named")
	require.Empty(t, l.disk("unnamed"))
	l.prints(next)
	require.Len(t, l.disk("unnamed"), 1)

	l.write("data", map[string]string{"large": "more than the quota"})
	l.prints("add data lab:all")
	l.follow("rule wait lab:all", "the rule is stuck", "")
	l.prints("rule wait lab:all --folder unnamed")

	nas := teststorage.Start(t, teststorage.Apache())
	l.prints("rse add NAS " + nas.URL + "/dav")
	next = l.advice("rule add lab:all 1 NAS --wait", "Only a mover copies to servers")
	require.Empty(t, nas.Files())
	l.prints(next)
	require.ElementsMatch(t, []string{"/dav/.dapple-trash/marker", "/dav/lab/a b", "/dav/lab/large"}, nas.Files())

	l.prints("rse add DISK2 backup")
	l.becomeJoe()
	l.follow("rule add lab:all 1 DISK2 --wait --ask-approval", "waits for approval", " --context default")
	l.follow("rule wait lab:all", "Your account may not make copies there", " --context default")
	l.prints("rule wait lab:all")
	require.Equal(t, l.disk("data"), l.disk("backup/lab"))
}

func TestWaitNamesAFileWithoutAGoodCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"good": "1", "lost": "2"})
	l.prints("add data lab:all")
	l.prints("rse add DISK2 backup")
	l.prints("replica bad DATA lab:lost --reason rot")
	next := l.advice("rule add lab:all 2 * --wait", "lab:lost has no good copy")
	l.write("originals", map[string]string{"lost": "2"})
	l.prints("rse add DISK3 spare")
	l.prints("put originals/lost lab:all --rse DISK3")
	l.prints(next)
	require.Equal(t, map[string]string{"good": "1", "lost": "2"}, l.disk("backup/lab"))
}

func TestWaitDoesNotBlameMoversForABadOnlyCopy(t *testing.T) {
	l := newLaboratory(t, map[string]string{"lost": "2"})
	l.prints("add data lab:all")
	l.prints("rse add NAS " + teststorage.Start(t, teststorage.Apache()).URL + "/dav")
	l.prints("replica bad DATA lab:lost --reason rot")
	ids := strings.Fields(l.prints("rule add lab:all 1 NAS"))
	api, err := client.New(client.Config{URLs: l.urls, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	_, err = localcopies.Wait(t.Context(), localcopies.Config{Client: api, Err: io.Discard, Patience: time.Millisecond}, ids)
	require.ErrorContains(t, err, "lab:lost has no good copy")
	require.NotContains(t, err.Error(), "mover")
}
