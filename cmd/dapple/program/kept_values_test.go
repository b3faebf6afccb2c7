package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const keptFolder = "https://store.example.org:443/data/"

// userWithKeptFile has registered lab:a at the non-deterministic RSE STORE.
func userWithKeptFile(t *testing.T) *user {
	t.Helper()
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add lab")
	u.prints("rse add STORE --non-deterministic --protocol " + keptFolder)
	u.prints("replica add STORE lab:a 5 --pfn " + keptFolder + "old")
	return u
}

// warningsOf runs a command that must succeed, and returns its standard error.
func (u *user) warningsOf(words string) string {
	u.t.Helper()
	code, _, problem := u.run(words)
	require.Zero(u.t, code, "%s: %s", words, problem)
	return problem
}

func TestReplicaAddFailsUnlessItTakesEffect(t *testing.T) {
	testrun.Slow(t)
	u := userWithKeptFile(t)
	const add = "replica add STORE lab:a 5 --pfn " + keptFolder

	require.Empty(t, u.warningsOf(add+"old"))
	u.fails(cli.ExitConflict, "another PFN, whose path is /old", add+"new")
	u.fails(cli.ExitFailure, "has a query", add+"old?versionId=3")

	u.prints("replica state STORE lab:a UNAVAILABLE")
	u.fails(cli.ExitConflict, "stays in the state UNAVAILABLE", add+"old")
}

func TestImportNamesKeptValues(t *testing.T) {
	testrun.Slow(t)
	u := userWithKeptFile(t)
	importOf := func(path string) string {
		table := filepath.Join(t.TempDir(), "files.csv")
		require.NoError(t, os.WriteFile(table, []byte("scope,name,bytes,rse,pfn\nlab,a,5,STORE,"+keptFolder+path+"\n"), 0o600))
		return "import " + table
	}

	require.NotContains(t, u.warningsOf(importOf("old")), "warning")
	u.fails(cli.ExitFailure, "with another PFN", importOf("new"))
	u.fails(cli.ExitFailure, "with another PFN", importOf("new")+" --dry-run")
	require.Contains(t, u.warningsOf(importOf("new")+" --no-strict"), "keeps another value of 'pfn' for lab:a at STORE")

	u.prints("replica state STORE lab:a UNAVAILABLE")
	require.Contains(t, u.warningsOf(importOf("old")), "keeps another value of 'state' for lab:a at STORE")

	for _, flags := range []string{"", " --dry-run"} {
		code, _, problem := u.run(importOf("old?versionId=3") + flags)
		require.NotZero(t, code)
		require.Contains(t, problem, "has a query that is not only a signature")
	}
}

func TestDryRunNamesKeptPFNs(t *testing.T) {
	testrun.Slow(t)
	u := userWithKeptFile(t)
	u.prints("rse add OTHER --non-deterministic --protocol https://other.example.org:443/data/")
	u.prints("scope add paths --path-names")

	for _, c := range []struct{ rows, kept string }{
		{"lab,a,5,STORE,old\nlab,a,5,OTHER,new\nlab,b,5,STORE,b\nlab,b,5,STORE,b", ""},
		{"paths,a b,5,STORE,a b\npaths,a%20b,5,STORE,a%20b\npaths,why?,5,STORE,why?\nlab,e,5,STORE,e%41", ""},
		{"lab,a,5,STORE,new\nlab,c,5,STORE,new2", "lab:a at STORE"},
		{"lab,a,5,STORE,b", "lab:a at STORE"}, // the path of another file
		{"lab,d,5,STORE,first\nlab,d,5,STORE,second", "lab:d at STORE"},
	} {
		table := filepath.Join(t.TempDir(), "files.csv")
		require.NoError(t, os.WriteFile(table, []byte("scope,name,bytes,rse,path\n"+c.rows+"\n"), 0o600))

		for _, command := range []string{"import --dry-run ", "import ", "import --dry-run "} {
			code, _, warnings := u.run(command + table)
			if c.kept == "" {
				require.Zero(t, code, warnings)
				require.NotContains(t, warnings, "keeps another value", command+c.rows)
			} else {
				require.Equal(t, cli.ExitFailure, code, warnings)
				require.Contains(t, warnings, "keeps another value of 'pfn' for "+c.kept+": keep the stored file", command+c.rows)
			}
		}
	}
}

func TestAConfinedAccountLearnsWhyItsRegistrationIsRefused(t *testing.T) {
	l, as := newTeams(t)
	l.prints("rse add STORE --non-deterministic --protocol " + keptFolder)
	l.prints("account add-application red STORE --confined --folder red --new-password-file password")
	add := func(path string) string {
		return "replica add STORE red:a 5 --pfn " + keptFolder + "red/" + path + as("red")
	}

	for range 2 { // in a scope whose names are paths, a ? belongs to the path
		l.prints(add("why?not"))
	}
	l.fails(cli.ExitConflict, "whose path is /red/why?not", add("new"))
	l.fails(cli.ExitFailure, "has a query", add("a?versionId=3&X-Amz-Signature=0"))
}

func TestImportOfAnExportWarnsOfNothing(t *testing.T) {
	testrun.Slow(t)
	u := userWithKeptFile(t)
	require.Empty(t, u.warningsOf("rse import "+writeFile(t, u.prints("rse export"))))
}
