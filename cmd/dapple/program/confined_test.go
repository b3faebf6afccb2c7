package program

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newTeams has the confined applications red and blue at the local RSE DISK, and the confined account guest. as returns
// the flags that log in to one of them.
func newTeams(t *testing.T) (l *laboratory, as func(account string) string) {
	t.Helper()
	testrun.Slow(t)
	l = newLaboratory(t, map[string]string{"a": "1", "sub/b c": "2"})
	require.NoError(t, os.WriteFile("password", []byte("a long enough password"), 0o600))
	require.NoError(t, os.Mkdir("disk", 0o700))
	l.prints("rse add DISK --protocol file://" + l.top + "/disk")
	for _, team := range []string{"red", "blue", "red"} {
		l.prints("account add-application " + team + " DISK --confined --new-password-file password")
	}
	l.prints("account add guest --type CONFINED")
	l.prints("account identity guest guest --new-password-file password")
	return l, func(account string) string {
		return " --url " + l.urls[0] + " --account " + account + " --user " + account + " --password-file password"
	}
}

func TestCommandsOfConfinedAccounts(t *testing.T) {
	l, as := newTeams(t)
	folder := " --folder " + l.top + "/disk"
	l.prints("put data red:all --rse DISK" + folder + as("red"))
	l.prints("put data blue:all" + folder + as("blue"))
	reads := []string{"ls red:", "did files --md5sum red:all", "get red:all out" + folder, "verify red:all" + folder}
	for range 2 {
		l.prints("account grant guest red")
	}
	require.Contains(t, l.prints("account show guest"+as("guest")), "grant: red\n")
	for _, words := range reads {
		for _, account := range []string{"red", "guest"} {
			code, _, said := l.run(words + as(account))
			require.Zero(t, code, "%s: %s", words, said)
			require.NotContains(t, said, "warning", words)
		}
		l.fails(cli.ExitDenied, "", words+as("blue"))
	}
	require.Len(t, l.disk("out"), 2)
	dump := l.prints("dump --meta -" + as("red"))
	require.Contains(t, dump, "sub/b c")
	require.NotContains(t, dump, "blue")
	l.prints("import --dry-run " + writeFile(t, dump) + as("red"))
	l.prints("import " + writeFile(t, dump) + as("red"))
	l.prints("account grant --revoke guest red")
	l.fails(cli.ExitDenied, "", "ls red:"+as("guest"))

	require.NoError(t, os.Mkdir("far", 0o700))
	l.prints("rse add FAR ./far")
	l.prints("account add-application red FAR")
	l.prints("rule add red:all 1 FAR" + as("red"))
	l.prints("put password red:all --rse DISK" + folder + as("red"))
	l.fails(cli.ExitFindings, "rules still wait", "verify red:all"+folder+as("red"))
	l.prints("rule wait red:all" + folder)
	l.prints("rule wait red:all" + as("red"))
	l.prints("rse show DISK" + as("red"))
	l.write("far", map[string]string{"red/a": "X"})
	l.fails(cli.ExitFindings, "1 damaged", "verify red:all"+folder+as("red"))

	for _, words := range []string{"mover --once" + folder, "check --rse DISK --quarantine-dark", "add data red:more", "free data"} {
		l.fails(cli.ExitDenied, "must see the whole catalogue", words+as("red"))
	}
	l.prints("account add-application open DISK")
	l.fails(cli.ExitConflict, "reads every scope", "account add-application open DISK --confined")
	l.fails(cli.ExitConflict, "reads every scope", "account grant open red")
	l.fails(cli.ExitConflict, "is confined", "account add-mover red DISK --existing")
	l.fails(cli.ExitNotFound, "no scope", "account grant guest read")
	l.fails(cli.ExitNotFound, "no grant", "account grant --revoke guest red")
}

// The RSE has no marker, so only the files of another team show that its empty folder is a mount point.
func TestConfinedPutNoticesAnUnmountedDisk(t *testing.T) {
	l, as := newTeams(t)
	l.prints("replica add DISK blue:f 1")
	code, _, said := l.run("put data red:all --rse DISK --folder " + l.top + "/disk" + as("red"))
	require.NotZero(t, code)
	require.Contains(t, said, "empty")
	require.Empty(t, l.disk("disk"))
}

func TestMigrateKeepsConfinement(t *testing.T) {
	l, as := newTeams(t)
	l.prints("account grant guest red")
	l.prints("replica add DISK red:f 1" + as("red"))
	password := writeFile(t, testcluster.Password)
	newTarget := func() string {
		return " --url " + testcluster.Start(t, 1).URLs()[0] + " --user " + testcluster.User + " --password-file " + password
	}
	from := "migrate --rate 0 --from " + l.urls[0]
	migrate := from + " --from-user " + testcluster.User + " --from-password-file " + password

	taken := newTarget()
	l.prints("account add guest" + taken)
	l.fails(cli.ExitUsage, "reads every scope", migrate+taken)
	require.NotContains(t, l.prints("account list"+taken), "red")

	target := newTarget()
	l.fails(exitFailure, "must see the whole catalogue", from+" --from-account red --from-user red --from-password-file password"+target)
	l.prints(migrate + target)
	require.Regexp(t, "(?s)type: CONFINED.*grant: red", l.prints("account show guest"+target))
}
