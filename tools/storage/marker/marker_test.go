package marker

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

func openStorage(t *testing.T, root string, folders ...string) *Storage {
	t.Helper()
	files, err := storage.OpenReplicas(folders, storage.WebAccess{})
	require.NoError(t, err)
	t.Cleanup(files.Close)
	return &Storage{RSE: "A", Root: root + "/", Files: files, HasFiles: func() bool { return true }}
}

// serve returns a storage on a WebDAV server, which refuses to send the marker while hides is set.
func serve(t *testing.T, folder string, hides *atomic.Bool) *Storage {
	dav := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if hides.Load() && r.URL.Path == "/"+Path {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		dav.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return openStorage(t, server.URL)
}

func TestMarkerStaysUntilItIsReplaced(t *testing.T) {
	ctx, local, served := t.Context(), t.TempDir(), t.TempDir()
	_, err := openStorage(t, "file://localhost"+local+"/missing", local).Ensure(ctx, RandomID())
	require.ErrorIs(t, err, os.ErrNotExist)

	for folder, s := range map[string]*Storage{local: openStorage(t, "file://localhost"+local, local), served: serve(t, served, new(atomic.Bool))} {
		_, err := s.Check(ctx, "lab/f")
		require.ErrorIs(t, err, ErrEmpty)
		s.ID, err = s.Ensure(ctx, RandomID())
		require.NoError(t, err)
		again, err := s.Ensure(ctx, RandomID())
		require.NoError(t, err)
		require.Equal(t, s.ID, again)
		seen, err := s.Check(ctx, "lab/f")
		require.NoError(t, err)
		require.True(t, seen)

		second, err := s.Replace(ctx)
		require.NoError(t, err)
		found, err := ReadFolder(folder)
		require.NoError(t, err)
		require.Equal(t, second, found)
		_, err = s.Check(ctx, "")
		require.ErrorIs(t, err, ErrAway)

		s.ID = second
		require.NoError(t, os.WriteFile(filepath.Join(folder, Path), []byte("<html>Please log in to see this page</html>"), 0o644))
		_, err = s.Check(ctx, "")
		require.ErrorIs(t, err, ErrAway)
	}
}

// A token may allow only a subfolder of the RSE.
func TestHiddenMarkerIsNeitherSeenNorMissing(t *testing.T) {
	var hides atomic.Bool
	s := serve(t, t.TempDir(), &hides)
	var err error
	s.ID, err = s.Ensure(t.Context(), RandomID())
	require.NoError(t, err)
	hides.Store(true)
	seen, err := s.Check(t.Context(), "")
	require.NoError(t, err)
	require.False(t, seen)
	_, err = s.Check(t.Context(), "lab/f")
	require.ErrorIs(t, err, ErrEmpty)
}

func TestFailingStorageIsAway(t *testing.T) {
	folder := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(folder, Path), 0o755)) // reading a folder fails
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusInternalServerError) }))
	defer server.Close()
	files, err := storage.OpenReplicas([]string{folder}, storage.WebAccess{})
	require.NoError(t, err)
	defer files.Close()
	for _, root := range []string{"file://localhost" + folder, server.URL} {
		_, err := (&Storage{Root: root + "/", ID: RandomID(), Files: files}).Check(t.Context(), "")
		require.ErrorIs(t, err, ErrAway, root)
	}
}
