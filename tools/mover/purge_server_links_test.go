package mover

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
)

// A file gets its first content back, and a program that saves space replaces the equal new copy with a link to the old one.
func TestServersLinkToAnOutdatedCopyIsNoOtherCopy(t *testing.T) {
	s := newOutputSite(t, true, func(http.ResponseWriter, *http.Request) bool { return false })
	s.write("f", "f.csv", "first")
	s.write("f", firstPath, "second")
	s.write("f", secondPath, "first")

	present := filepath.Join(s.disk, "data", secondPath)
	require.NoError(t, os.Remove(present))
	require.NoError(t, os.Symlink("f.csv", present))
	s.run()

	require.Equal(t, "first", contentOf(t, s.disk, secondPath))
	require.Len(t, s.trash(), 1)
	require.Contains(t, s.reasons()["f.csv"], "symbolic link")
}
