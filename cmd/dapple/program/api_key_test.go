package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

func TestAPIKeyCommands(t *testing.T) {
	urls := testcluster.Start(t, 1).URLs()
	u := newUser(t)
	u.logIn(urls, "--account root")
	add, file := "account api-key add --password-file "+filepath.Join(u.home, "password"), filepath.Join(u.home, "key")
	_, help, _ := u.run("account api-key")
	require.Contains(t, help, "account api-key revoke")
	u.fails(cli.ExitUsage, "no password", "account api-key add ci")
	u.fails(cli.ExitUsage, "from 1s to 366d", add+" ci --lifetime 367d")
	key := u.prints(add + " ci --read-only --lifetime 366d")
	require.Regexp(t, `^dapple_root_\w{26}\n$`, key)
	require.NoError(t, os.WriteFile(file, []byte(key), 0o600))
	u.fails(cli.ExitConflict, "the API key ci exists", add+" ci")
	require.Contains(t, u.prints(add+" other --json"), `"key":"dapple_root_`)
	require.Contains(t, u.prints("account api-key list"), "ci "+testcluster.User+" yes")

	for _, login := range []string{"--token-file " + file, "--user root --password-file " + file} {
		u.prints("login " + login)
		u.fails(cli.ExitDenied, "An API key can not administer", "account api-key revoke other")
		u.prints("logout")
	}
	u.prints("login --token-file " + file)
	u.prints("token revoke --token-file " + file)
	u.fails(cli.ExitLogin, "the API key is unknown", "whoami")

	u.logIn(urls, "--account root")
	u.fails(cli.ExitUsage, "not the key itself", "account api-key revoke "+key)
	u.prints("account api-key revoke other --owner root")
	u.fails(cli.ExitNotFound, "has no API key other", "account api-key revoke other")
}
