package storageflags_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
)

func TestStorageTokens(t *testing.T) {
	t.Parallel()
	folder := t.TempDir()
	write := func(name, token string) string {
		name = filepath.Join(folder, name)
		require.NoError(t, os.WriteFile(name, []byte(token), 0o600))
		return name
	}
	common := write("common", "common\n")
	write("dcache.example.org", "own\n")
	tokens, err := storageflags.OpenTokens(common, folder, cli.ReadSecret)
	require.NoError(t, err)
	of := func(host string) string {
		token, err := tokens.Of(host)
		require.NoError(t, err)
		return token
	}
	expire := tokens.Expire
	for host, want := range map[string]string{"": "common", "dcache.example.org": "own", "eos.example.org": "", "..": "", "../common": "", ".": ""} {
		require.Equal(t, want, of(host), host)
	}
	write("dcache.example.org", "renewed")
	expire()
	require.Equal(t, "renewed", of("dcache.example.org"))
	require.NoError(t, os.Remove(filepath.Join(folder, "dcache.example.org")))
	expire()
	require.Equal(t, "renewed", of("dcache.example.org"), "until there is another one")

	write("eos.example.org", "")
	expire()
	_, err = tokens.Of("eos.example.org")
	require.ErrorIs(t, err, cli.ErrNoSecret, "it does not get the common one")
	_, err = storageflags.OpenTokens(common, folder, cli.ReadSecret)
	require.ErrorIs(t, err, cli.ErrNoSecret)

	_, err = storageflags.OpenTokens("", filepath.Join(folder, "missing"), cli.ReadSecret)
	require.ErrorContains(t, err, "--storage-token-folder")
	none, err := storageflags.OpenTokens("", "", cli.ReadSecret)
	require.NoError(t, err)
	for _, host := range []string{"", "dcache.example.org"} {
		token, err := none.Of(host)
		require.NoError(t, err)
		require.Empty(t, token)
	}
}
