package storage

import (
	"io/fs"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestFormerNamesOpenAFolder(t *testing.T) {
	dir := t.TempDir()
	folder, name := Split(filepath.Join(dir, "none.backup"))
	require.Equal(t, "none.backup", name)
	require.NoError(t, CheckFolder(folder))
	require.Error(t, CheckFolder(filepath.Join(dir, "none")))
	place, err := Open(folder, S3{})
	require.NoError(t, err)
	_, err = place.Open(t.Context(), name)
	require.ErrorIs(t, err, fs.ErrNotExist)
}
