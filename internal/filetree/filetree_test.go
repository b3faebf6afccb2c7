//go:build unix

package filetree

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func write(t *testing.T, path, content string) string {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}

func TestWalk(t *testing.T) {
	top := t.TempDir()
	for _, name := range []string{"a b", ".hidden", "d/e/ü#", "other/x", "bad\xff", "line\n/x", ".dapple-trash/x", "d/.dapple-1.part"} {
		write(t, filepath.Join(top, name), "")
	}
	require.NoError(t, os.Mkdir(top+"/void", 0o755))
	require.NoError(t, os.Symlink(top, top+"/loop"))
	require.NoError(t, syscall.Mkfifo(top+"/pipe", 0o600))
	var got []string
	for e := range Walk(t.Context(), top, nil, func(path string) string { return map[string]string{"other": "taken"}[path] }) {
		got = append(got, fmt.Sprintf("%s|%s|%v", Printable(e.Path), e.Skipped, e.Err))
	}
	require.ElementsMatch(t, []string{
		"a b||<nil>", ".hidden||<nil>", "d/e/ü#||<nil>", "other|taken|<nil>", "void|empty folder|<nil>", "loop|symbolic link|<nil>",
		"pipe|not a regular file|<nil>", `"bad\xff"||the name is not UTF-8: rename it`, `"line\n"||the name has a control character: rename it`,
	}, got)
	for range Walk(t.Context(), top, nil, nil) {
		break
	}
	for _, no := range []string{top + "/none", top + "/a b"} {
		got = nil
		for e := range Walk(t.Context(), no, nil, nil) {
			require.Error(t, e.Err)
			got = append(got, e.Path)
		}
		require.Equal(t, []string{"."}, got)
	}
}

func TestRead(t *testing.T) {
	top := t.TempDir()
	path := write(t, top+"/a", "Wikipedia")
	f, err := Read(t.Context(), path, nil)
	require.NoError(t, err)
	require.Equal(t, Sums{Bytes: 9, Adler32: "11e60398", MD5: "9c677286866aad38f8e9b660f5411814", SHA256: "d38b38a2dd476e045c299e8ee5d6466834456d97bd592a71746b423a6a05f386"}, f.Sums)
	require.True(t, f.Unchanged(t.Context(), path))

	_, err = Read(t.Context(), path, func(int) { write(t, path, "Wikipedia grows") })
	require.ErrorIs(t, err, ErrChanging)
	require.False(t, f.Unchanged(t.Context(), path))

	f, err = Read(t.Context(), write(t, top+"/empty", ""), nil)
	require.NoError(t, err)
	require.Equal(t, Sums{Adler32: "00000001", MD5: "d41d8cd98f00b204e9800998ecf8427e", SHA256: "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"}, f.Sums)

	require.NoError(t, syscall.Mkfifo(top+"/pipe", 0o600))
	_, err = Read(t.Context(), top+"/pipe", nil)
	require.ErrorContains(t, err, "not a regular file")
	_, err = Read(t.Context(), top+"/none", nil)
	require.ErrorIs(t, err, os.ErrNotExist)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = Read(ended, path, nil)
	require.ErrorIs(t, err, context.Canceled)
}

func TestPrintableLineKeepsACommand(t *testing.T) {
	require.Equal(t, `é\u200f\x1b\xff: dapple get 'it'\''s' "."`, PrintableLine("é\u200f\x1b\xff"+`: dapple get 'it'\''s' "."`))
}
