package program

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// A command with a password logs in again when the nodes refuse the saved login, and saves the new one.
func TestRefusedLoginIsRepeated(t *testing.T) {
	cluster := testcluster.Start(t, 1)
	u := newUser(t)
	u.logIn(cluster.URLs(), "")
	text, err := os.ReadFile(filepath.Join(u.home, "dapple", "config.yaml"))
	require.NoError(t, err)
	api, err := client.New(client.Config{URLs: cluster.URLs(), User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	defer api.Close()
	require.NoError(t, api.RevokeToken(t.Context(), tokenIn(text)))
	u.fails(cli.ExitLogin, "no longer accept your login", "whoami")

	wrong := filepath.Join(u.home, "wrong")
	require.NoError(t, os.WriteFile(wrong, []byte("wrong"), 0o600))
	u.fails(cli.ExitLogin, "no longer accept your login", "whoami --password-file "+wrong)
	u.prints("whoami --password-file " + filepath.Join(u.home, "password"))
	u.prints("whoami")
}
