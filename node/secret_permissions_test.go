package node

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSecretsThatOthersCanRead(t *testing.T) {
	dir := t.TempDir()
	open, closed, group := filepath.Join(dir, "open"), filepath.Join(dir, "closed"), filepath.Join(dir, "group")
	for file, mode := range map[string]os.FileMode{open: 0o644, closed: 0o600, group: 0o640} {
		require.NoError(t, os.WriteFile(file, nil, 0o600))
		require.NoError(t, os.Chmod(file, mode))
	}
	var log bytes.Buffer
	warnOfOpenKeys(Config{ClusterKeyFile: open, TLSKey: closed, HTTPTLSKey: group, JoinTokenFile: dir + "/none", Tuning: Tuning{StoreKeys: open}}, slog.New(slog.NewTextHandler(&log, nil)))
	require.Equal(t, 2, strings.Count(log.String(), "\n"), log.String())
	require.Contains(t, log.String(), "setting=cluster-key-file")
	require.Contains(t, log.String(), "setting=store-keys")
	require.Contains(t, log.String(), "mode=-rw-r--r--")
}
