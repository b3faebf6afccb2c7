package node

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestSecretsThatOthersCanRead(t *testing.T) {
	public, private := testrun.PublicFolder(t), testrun.PublicFolder(t)
	require.NoError(t, os.Chmod(private, 0o750))
	write := func(folder, name string, mode os.FileMode) string {
		file := filepath.Join(folder, name)
		require.NoError(t, os.WriteFile(file, nil, 0o600))
		require.NoError(t, os.Chmod(file, mode))
		return file
	}
	link := func(folder, target string) string {
		require.NoError(t, os.Symlink(target, filepath.Join(folder, "link")))
		return filepath.Join(folder, "link")
	}
	open, hidden := write(public, "open", 0o644), write(private, "hidden", 0o644)
	t.Chdir(public)

	for file, isRefused := range map[string]bool{
		open: true, "open": true, link(private, open): true,
		write(public, "own", 0o600): false, write(public, "group", 0o440): false, hidden: false, link(public, hidden): false,
		"missing": false, os.DevNull: false, "": false,
	} {
		err := Config{ClusterKeyFile: file}.checkSecretFiles()
		require.Equal(t, isRefused, err != nil, "%s: %v", file, err)
	}

	all := Config{ClusterKeyFile: open, TLSKey: open, HTTPTLSKey: open, JoinTokenFile: open, RootPasswordSource: open}
	all.StoreKeys, all.Auth.OIDCClients = open, open
	err := all.checkSecretFiles()
	require.ErrorIs(t, err, ErrSettings)
	for _, setting := range []string{"cluster-key-file", "cluster-tls-key", "http-tls-key", "join-token-file", "root-password-file", "store-keys", "oidc-client-file"} {
		require.ErrorContains(t, err, setting+": every user")
	}

	all.AllowReadableSecrets = true
	require.NoError(t, all.checkSecretFiles())
}
