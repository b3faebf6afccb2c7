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

func TestTopNamesTheAccountAndItsRoute(t *testing.T) {
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	u.prints("scope add lab")

	all := u.prints("cluster top --limit 0")
	require.Contains(t, all, "requests of the last minute on 1 of 1 members\n")
	require.Contains(t, all, "ACCOUNT TIME REQUESTS FAILED CLIENT ERRORS RUNNING BUSIEST ROUTE\n")
	require.Regexp(t, `\nPOST /accounts/\S+/scopes/\S+ [0-9.]+s 1 0 0 0 root\n`, all)

	require.Equal(t, "1\n", u.prints("cluster top --limit 1 -o {{.routes|len}}"))
	u.fails(cli.ExitUsage, "--limit must not be negative", "cluster top --limit=-1")
}

func TestDebugWritesOnlyANewFile(t *testing.T) {
	testrun.Slow(t) // a node profiles itself for seconds
	u := newUser(t)
	u.logIn(testcluster.Start(t, 1).URLs(), "")
	archive := filepath.Join(u.home, "debug.tar.gz")

	require.Contains(t, u.prints("cluster debug "+archive), "wrote "+archive+" with the files of node1\n")
	written, err := os.ReadFile(archive)
	require.NoError(t, err)

	u.fails(cli.ExitConflict, "exists already", "cluster debug "+archive)
	kept, err := os.ReadFile(archive)
	require.NoError(t, err)
	require.Equal(t, written, kept)

	u.fails(cli.ExitNotFound, "does not exist", "cluster debug "+filepath.Join(u.home, "none", "debug.tar.gz"))
	u.fails(cli.ExitUsage, "cannot go to standard output", "cluster debug -")
}
