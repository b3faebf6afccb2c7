package storageflags_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/storageflags"
)

func TestStoragePasswords(t *testing.T) {
	t.Parallel()
	open := func(name, content string) (func(string) (string, error), error) {
		folder := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(folder, name), []byte(content), 0o600))
		return storageflags.OpenPasswords(folder, cli.ReadSecret)
	}
	password, err := open("nas.example.org:8443", "lab:p:w\n")
	require.NoError(t, err)
	for server, want := range map[string]string{"nas.example.org:8443": "lab:p:w", "nas.example.org": "", "other": ""} {
		got, err := password(server)
		require.NoError(t, err)
		require.Equal(t, want, got, server)
	}
	for _, content := range []string{"secret", ":secret", "a:secret\nb:secret", ""} {
		_, err = open("nas", content)
		require.ErrorContains(t, err, "--storage-password-folder")
		require.NotContains(t, err.Error(), "secret")
	}
	_, err = open("NAS", "lab:secret")
	require.ErrorContains(t, err, "lower case")
}
