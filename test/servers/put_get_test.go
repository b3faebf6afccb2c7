//go:build linux

package servers

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// putAndGet uploads a folder into a new scope, and downloads it again.
func (s *suite) putAndGet(t *testing.T) {
	all := files{"empty": "", "plain": "plain", "a b/Größe+1 #2.csv": "odd", "100%20": "percent", "deep/er/large": noise(3 << 20)}
	source, target, want := t.TempDir(), t.TempDir(), map[string][]string{}
	for name, content := range all {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(source, name)), 0o755))
		require.NoError(t, os.WriteFile(filepath.Join(source, name), []byte(content), 0o644))
		want["lab/"+name] = []string{describe(content)}
		s.stored["../lab/"+name] = content
	}
	prints := func(text string, args ...string) {
		t.Helper()
		out, err := s.dapple(t, append(args, "--storage-token-hosts", "127.0.0.1")...)
		require.NoError(t, err, out)
		require.Contains(t, out, text)
	}
	prints("uploaded 5 files", "put", source, "lab:all", "--rse", "THERE")
	stored := onDisks(t, s.server)
	maps.DeleteFunc(stored, func(name string, _ []string) bool { return !strings.HasPrefix(name, "lab/") })
	require.Equal(t, want, stored)

	prints("downloaded 5 files", "get", "lab:all", target)
	for name, content := range all {
		got, err := os.ReadFile(filepath.Join(target, name))
		require.NoError(t, err)
		require.Equal(t, describe(content), describe(string(got)), name)
	}
	prints("read 5 copies", "verify", "lab:all")
}
