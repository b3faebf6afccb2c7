package storageflags_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
)

func TestATokenOfAUserNeedsItsHosts(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "token")
	require.NoError(t, os.WriteFile(file, []byte("secret\n"), 0o600))
	_, err := (&storageflags.Flags{TokenFile: file}).OpenForUser(cli.ReadSecret)
	require.ErrorContains(t, err, "--storage-hosts")

	web, err := (&storageflags.Flags{TokenFile: file, Hosts: []string{"localhost"}}).OpenForUser(cli.ReadSecret)
	require.NoError(t, err)
	token, err := web.Token("")
	require.NoError(t, err)
	require.Equal(t, "secret", token)

	for flag, flags := range map[string]storageflags.Flags{"--storage-ca": {CA: file}, "--storage-token-file": {TokenFile: file + "-missing", Hosts: []string{"localhost"}}} {
		_, err = flags.OpenForUser(cli.ReadSecret)
		require.ErrorContains(t, err, flag)
	}
}
