package textfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestRead(t *testing.T) {
	file := filepath.Join(t.TempDir(), "text")
	_, err := Read(file)
	require.ErrorIs(t, err, os.ErrNotExist)
	for content, want := range map[string]string{
		"": "", "a": "a", "a\xe4b": "a\xe4b", "\ufeffaä": "aä", "\xff\xfe": "",
		"\xff\xfea\x00\xe4\x00": "aä", "\xfe\xff\x00a\x00\xe4": "aä",
	} {
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		got, err := Read(file)
		require.NoError(t, err)
		require.Equal(t, want, string(got), "%q", content)
	}

	for _, content := range []string{"a\x00\xe4\x00", "\x00a\x00\xe4", "\xff\xfe\x00\x00a\x00\x00\x00"} {
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		_, err := Read(file)
		require.ErrorIs(t, err, ErrEncoding, "%q", content)
	}
}

func TestReadToken(t *testing.T) {
	file := filepath.Join(t.TempDir(), "token")
	read := func(content string) (string, error) {
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		return ReadToken(file)
	}
	token, err := read("\ufeff\r\n a.b \r\n")
	require.NoError(t, err)
	require.Equal(t, "a.b", token)
	_, err = read(" \n")
	require.ErrorContains(t, err, "is empty")
	_, err = read("a\nb")
	require.ErrorContains(t, err, "more than one line")
}
