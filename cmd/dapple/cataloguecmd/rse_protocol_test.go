package cataloguecmd

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
)

func TestAddressesWithALogin(t *testing.T) {
	for _, address := range []string{"http://lab:secret@nas/", "davs://lab@nas:443/d", "http://lab:secret/x@nas/"} {
		_, err := parseProtocol(address)
		require.ErrorIs(t, err, client.ErrLoginInAddress)
		require.NotContains(t, err.Error(), "secret")
	}
	_, err := parseProtocol("davs://nas/a@b")
	require.NoError(t, err)
}

func TestFolderOfAuthorities(t *testing.T) {
	folder, files := t.TempDir(), testcert.Loopback(t)
	require.NoError(t, os.WriteFile(filepath.Join(folder, "a.signing_policy"), []byte("no certificate"), 0o600))
	_, err := cli.TLSConfig("storage-", folder, "", "")
	require.ErrorContains(t, err, "has no certificate")
	require.NoError(t, os.Symlink(files.CA, filepath.Join(folder, "a.0")))
	require.NoError(t, os.Symlink("gone", filepath.Join(folder, "b.0")))
	config, err := cli.TLSConfig("storage-", folder, "", "")
	require.NoError(t, err)
	require.True(t, config.RootCAs.Equal(files.Pool(t)))
}
