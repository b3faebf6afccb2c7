package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A new account has an identity that logs in, and may not do everything.
func TestNewUser(t *testing.T) {
	u := newUser(t)
	urls := testcluster.Start(t, 1).URLs()
	u.logIn(urls, "")
	file := filepath.Join(u.home, "joe")
	require.NoError(t, os.WriteFile(file, []byte("much longer"), 0o600))
	u.prints("account add joe")
	u.prints("account add-identity joe joe.doe --new-password-file " + file)
	require.Contains(t, u.prints("account show joe"), "identity: joe.doe (USERPASS)\n")
	require.Contains(t, u.prints("login --context joe --url "+urls[0]+" --user joe.doe --password-file "+file), " as joe until ")
	u.fails(cli.ExitDenied, "joe", "account add other")
	u.prints("account add jane --context default")
	u.prints("account add-identity jane joe.doe --context default --new-password-file " + file)
	u.fails(cli.ExitUsage, "you have several accounts: choose one with --account: jane, joe", "whoami --user joe.doe --password-file "+file)
	require.Contains(t, u.prints("login --account jane --password-file "+file), " as jane until ")
	require.Contains(t, u.prints("login --account joe --password-file "+file), " as joe until ")
	require.Contains(t, u.prints("account show joe"), "identity: joe.doe (USERPASS)\n")
	require.Contains(t, u.prints("account show root"), "account: root\n", "the limits of others are left out")
	require.Empty(t, u.prints("usage"))

	u.fails(cli.ExitDenied, "joe", "account delete-identity jane joe.doe")
	u.fails(cli.ExitUsage, "the only identity of root", "account delete-identity root --context default "+testcluster.User)
	require.Empty(t, u.prints("account delete-identity jane joe.doe --context default"))
	require.NotContains(t, u.prints("account show jane --context default"), "joe.doe")
	require.Contains(t, u.prints("account show joe"), "identity: joe.doe (USERPASS)\n")
	u.fails(cli.ExitNotFound, "joe.doe", "account delete-identity jane joe.doe --context default")
}
