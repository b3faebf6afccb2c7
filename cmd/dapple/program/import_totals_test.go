package program

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestARowOfTotalsIsNoFile(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	table := t.TempDir() + "/files.csv"
	require.NoError(t, os.WriteFile(table, []byte("name,size,adler32\n./sum,1,\ntotal,1000,0cc737eb\nTotal,1001,\n"), 0o600))
	u.fails(cli.ExitFailure, "looks like a row of totals", "import --create --scope s --rse R "+table)
	require.Equal(t, "sum\ntotal\n", u.prints("did list s -o {{.name}}"))

	// Earlier releases needed a scope in each row, and imported such a file.
	require.NoError(t, os.WriteFile(table, []byte("scope,name,size,rse\ns,Total,1,R\n"), 0o600))
	code, _, said := u.run("import " + table)
	require.Zero(t, code, said)
}

func TestMissingSizeColumnIsReportedOnce(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	table := t.TempDir() + "/files.csv"
	run := func(text string) string {
		require.NoError(t, os.WriteFile(table, []byte(text), 0o600))
		_, _, said := u.run("import --create --scope s --rse R --meta * " + table)
		return said
	}
	const unsized = "name,volume\na,1\nb,2\nc,3\n"
	said := run(unsized)
	require.Equal(t, 1, strings.Count(said, "--column"), said)
	require.Contains(t, said, `the titles are "name", "volume"`)
	require.Contains(t, said, "3 items were refused")

	// If the table describes a registered file, each unknown name is shown.
	run("name,size\na,1\n")
	require.Regexp(t, `(?s)s:b: .*s:c: .*2 items were refused`, run(unsized))
}
