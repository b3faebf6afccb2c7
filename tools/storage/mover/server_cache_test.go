package mover

import (
	"net/http"
	"net/url"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// fileCache makes nginx serve a file under its old path for longer than a test runs. errorCache repeats a 404 too.
const (
	fileCache  = "open_file_cache max=1000 inactive=1h; open_file_cache_valid 1h;"
	errorCache = fileCache + " open_file_cache_errors on;"
)

// newNginxSite returns a site with the only copy of data:f at the RSE WEB, marked for deletion. serve puts a new
// nginx, with an empty cache, behind the RSE's address.
func newNginxSite(t *testing.T) (s *site, folder string, serve func(settings string)) {
	t.Helper()
	t.Parallel()
	var nginx atomic.Pointer[url.URL]
	s = newSite(t)
	folder = s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		testproxy.To(nginx.Load()).ServeHTTP(w, r)
		return true
	})
	serve = func(settings string) {
		address, err := url.Parse(teststorage.StartNginx(t, folder, settings))
		require.NoError(t, err)
		nginx.Store(address)
	}
	serve("")
	s.keepLastCopies("WEB")
	file := s.put("WEB", folder, "f", "content")
	s.run()
	s.giveUp("WEB", file)
	return s, folder, serve
}

func TestRestoreDoesNotTrustAFileCache(t *testing.T) {
	s, folder, serve := newNginxSite(t)
	serve(fileCache)
	require.EqualValues(t, 1, s.run().Deleted)
	entry := s.trash()[0]
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{entry.ID}))
	require.Zero(t, s.run().Failed)
	s.run()
	require.NoFileExists(t, filepath.Join(folder, "data", "f"), "only the cache has this path")
	requireText(t, "content", folder, entry.TrashPath)

	serve("")
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{s.trash()[0].ID}))
	s.run()
	requireText(t, "content", folder, "data", "f")
}

func TestStaleNotFoundAfterAMoveToTheTrash(t *testing.T) {
	s, folder, serve := newNginxSite(t)
	serve(errorCache)
	require.EqualValues(t, 1, s.run().Failed)
	require.Len(t, s.trash(), 1)
	requireText(t, "content", folder, s.trash()[0].TrashPath)
}

func TestStaleNotFoundAfterARestore(t *testing.T) {
	s, folder, serve := newNginxSite(t)
	s.run()
	serve(errorCache)
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{s.trash()[0].ID}))
	require.EqualValues(t, 1, s.run().Failed)
	require.Equal(t, client.TrashRestoring, s.trash()[0].State)
	requireText(t, "content", folder, "data", "f")
}

func TestHiddenFileKeepsItsTrashFolder(t *testing.T) {
	s, folder, serve := newNginxSite(t)
	s.cfg.KeepTrash = true
	s.run()
	entry := s.trash()[0]
	serve("location ~ /f$ { return 404; }")
	s.cfg.KeepTrash = false
	s.run()
	requireText(t, "content", folder, entry.TrashPath)
}

func TestCachedFileIsNoCopyOfItself(t *testing.T) {
	for _, keeps := range []string{"true", "false"} {
		t.Run("keeps="+keeps, func(t *testing.T) {
			s, folder, serve := newNginxSite(t)
			serve(fileCache)
			s.cfg.KeepTrash = true
			require.EqualValues(t, 1, s.run().Deleted)
			require.NoError(t, s.SetRSEAttribute(t.Context(), "WEB", client.AttributeKeepLastCopies, keeps))
			s.put("WEB", t.TempDir(), "f", "content") // an upload finds the file in the cache, and writes nothing
			s.cfg.KeepTrash = false
			require.Zero(t, s.run().Failed)
			require.Equal(t, []string{"content"}, storedContents(t, folder))
			require.Contains(t, s.trash()[0].Error, "may come from a cache")
		})
	}
}

func TestFormerPathCountsIfItIsNewerOrHasOtherContent(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(http.ResponseWriter, *http.Request) bool { return false })
	s.keepLastCopies("WEB")
	two, then := s.keepingFolder("TWO"), time.Now().Add(-time.Hour)
	laterBy := map[string]time.Duration{"newer": time.Second, "older": -time.Second, "same": 0, "copied": 0, "repaired": 0}
	for name := range laterBy {
		s.put("WEB", web, name, "content")
		store(t, web, name, "content", then)
	}
	s.put("TWO", two, "copied", "content")
	s.put("PLAIN", s.folder("PLAIN"), "repaired", "content")
	rot(t, web, "repaired", "damaged")
	s.declareBad("WEB", clientName("repaired"))
	for name := range laterBy {
		s.giveUp("WEB", clientName(name))
	}
	s.cfg.KeepTrash = true
	require.EqualValues(t, len(laterBy), s.run().Deleted)

	for name, later := range laterBy {
		s.put("WEB", web, name, "content")
		store(t, web, name, "content", then.Add(later))
	}
	s.cfg.KeepTrash = false
	require.Zero(t, s.run().Failed)
	reasons := s.reasons()
	require.Len(t, reasons, 2)
	for _, name := range []string{"older", "same"} {
		require.Contains(t, reasons[name], errMayBeCached.Error())
	}
}
