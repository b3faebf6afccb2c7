package storagecheck

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/dump"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// listingFile stands for a storage that has the paths in a file.
func listingFile(name string) storage.Listing {
	return func(_ context.Context, visit func(storage.File) error) error {
		from, err := dump.Open(name)
		if err != nil {
			return err
		}
		defer from.Close()

		return new(listing.Naming).ReadRows(name, from, listing.Visitor{
			Warn: func(int, string) {},
			Row:  func(r listing.Row) error { return visit(storage.File{Path: r.Path}) },
		})
	}
}

// FuzzListingFile checks that a text lists the same files whether it is compressed or not. A compressed
// file that is cut off is an error, and never a shorter listing.
func FuzzListingFile(f *testing.F) {
	for _, text := range []string{"", "data/a\n\ndata/b", "\ufeffa\r\nb\r\n", "a\rb\r", "\xff\xfea\x00\n\x00", "\x00a\x00\n", "PK\x03\x04"} {
		f.Add(text, false, uint16(12))
		f.Add(text, true, uint16(12))
	}
	folder := f.TempDir()
	f.Fuzz(func(t *testing.T, text string, zstd bool, cut uint16) {
		if slices.ContainsFunc([]string{"\x1f\x8b", "\x28\xb5", "BZh"}, func(magic string) bool { return strings.HasPrefix(text, magic) }) {
			return // it is compressed already
		}
		list := func(name string) (paths []string, err error) {
			err = listingFile(name)(t.Context(), func(file storage.File) error {
				paths = append(paths, file.Path)
				return nil
			})
			return paths, err
		}
		plain, packed := filepath.Join(folder, "list"), filepath.Join(folder, "list.gz")
		if zstd {
			packed = filepath.Join(folder, "list.zst")
		}
		for _, name := range []string{plain, packed} {
			require.NoError(t, dump.Save(strings.NewReader(text), name))
			defer os.Remove(name) // file systems flush a file that replaces another
		}
		want, failed := list(plain)
		got, err := list(packed)
		require.Equal(t, failed == nil, err == nil, "%v, compressed %v", failed, err)
		require.Equal(t, want, got)

		info, err := os.Stat(packed)
		require.NoError(t, err)
		require.NoError(t, os.Truncate(packed, int64(cut)%info.Size()))
		_, err = list(packed)
		require.Error(t, err)
	})
}

// FuzzPaths checks that any path in a listing stays within the folder of the RSE, and comes back from
// the line that a list of lost or dark files has for it.
func FuzzPaths(f *testing.F) {
	for _, path := range []string{"data/a", "//store/rse//a", "/store/rse/../b", "./a", "-rf", "\"a\nb", "\x85"} {
		f.Add(path)
	}
	roots := newFolders([]string{"/store/rse", "/store"})
	f.Fuzz(func(t *testing.T, path string) {
		line := pathLine(path)
		require.False(t, strings.ContainsAny(line, "\r\n\x00"), line)
		require.Equal(t, path, pathOfLine(line))
		if relative, own, found := roots.relativePath(path); found {
			require.NotContains(t, strings.Split(relative, "/"), "..")
			require.Equal(t, relative, cleanPath(own))
		}
	})
}
