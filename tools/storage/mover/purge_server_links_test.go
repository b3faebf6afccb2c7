package mover

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
	require.Zero(t, s.run().Failed)

	require.Equal(t, "first", contentOf(t, s.disk, secondPath))
	require.Len(t, s.trash(), 1)
	require.Contains(t, s.reasons()["f.csv"], "symbolic link")
	require.Contains(t, s.reasons()["f.csv"], "emptying it may destroy the other copy too")
}

func TestCopyWhoseTimeCannotBeReadIsNoOtherCopy(t *testing.T) {
	s := newOutputSite(t, true, func(_ http.ResponseWriter, r *http.Request) bool {
		// Only the request for a file's details asks for a checksum.
		if r.Header.Get("Want-Digest") == "" || !strings.HasSuffix(r.URL.Path, secondPath) {
			return false
		}
		panic(http.ErrAbortHandler)
	})
	s.write("f", "f.csv", "first")
	s.write("f", firstPath, "second")
	s.write("f", secondPath, "first")
	store(t, s.disk, secondPath, "first", time.Now().Add(-time.Minute))
	s.run()

	require.Equal(t, "first", contentOf(t, s.disk, "f.csv"))
	require.Contains(t, s.reasons()["f.csv"], "its modification time is unknown")
}

func TestCopyInAFolderCountsDespiteItsTime(t *testing.T) {
	s := newOutputSite(t, true, func(http.ResponseWriter, *http.Request) bool { return false })
	s.write("f", "f.csv", "first")
	s.write("f", firstPath, "second")
	s.write("f", secondPath, "first")
	folder := s.keepingFolder("TWO")
	s.putWithSHA256("TWO", folder, "f", "first", "")

	modified := time.Now().Add(-time.Hour)
	store(t, s.disk, "f.csv", "first", modified)
	store(t, s.disk, secondPath, "first", modified)
	store(t, folder, "f", "first", modified)

	require.Zero(t, s.run().Failed)
	require.Equal(t, []string{"first"}, storedContents(t, s.disk))
}
