package mover

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func (s *site) awayRSEs() (names []string) {
	s.t.Helper()
	for one, err := range s.ListRSEs(s.t.Context(), "") {
		require.NoError(s.t, err)
		if one.Away {
			names = append(names, one.RSE)
		}
	}
	return names
}

// The mover has the parent of the mount point, whose disk is not mounted while a rule moves a file there.
func TestNothingHappensOnAStorageThatIsAway(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	work, parent := s.folder("WORK"), t.TempDir()
	archive, disk := filepath.Join(parent, "mnt"), filepath.Join(t.TempDir(), "disk")
	s.cfg.Folders = append(s.cfg.Folders, parent)
	s.addRSE("ARCHIVE", "file://localhost"+archive)
	old, cached := s.put("ARCHIVE", archive, "old", "content"), s.put("WORK", work, "cached", "content")
	s.want(cached, "ARCHIVE")
	s.run()
	require.FileExists(t, filepath.Join(archive, ".dapple-trash", "marker"))

	require.NoError(t, os.Rename(archive, disk))
	require.NoError(t, os.Mkdir(archive, 0o755))
	s.want(s.put("WORK", work, "new", "content"), "ARCHIVE")
	s.giveUp("ARCHIVE", old)
	s.giveUp("WORK", cached)
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.ErrorContains(t, m.Run(t.Context()), "lacks the marker of ARCHIVE")
	require.Zero(t, m.Progress())
	written, err := os.ReadDir(archive)
	require.NoError(t, err)
	require.Empty(t, written)
	requireText(t, "content", work, "data", "cached")
	require.Equal(t, []string{"ARCHIVE"}, s.awayRSEs())

	require.NoError(t, os.Remove(archive))
	require.NoError(t, os.Rename(disk, archive))
	require.Equal(t, Progress{Copied: 1, Deleted: 2, Bytes: 7}, s.run())
	require.Empty(t, s.awayRSEs())
}

func TestFolderGetsAMarkerOnlyWithItsFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	unmounted, shared, fresh := s.folder("UNMOUNTED"), s.folder("SHARED"), s.folder("FRESH")
	s.addRSE("TWIN", "file://localhost"+shared)
	s.put("UNMOUNTED", t.TempDir(), "elsewhere", "content")
	s.want(s.put("SHARED", shared, "f", "content"), "FRESH")
	s.run()
	require.NoDirExists(t, filepath.Join(unmounted, ".dapple-trash"))
	require.NoDirExists(t, filepath.Join(shared, ".dapple-trash"))
	require.FileExists(t, filepath.Join(fresh, ".dapple-trash", "marker"))

	// Another host lacks the folder, and records nothing.
	require.NoError(t, os.RemoveAll(fresh))
	s.cfg.Folders = []string{shared}
	s.run()
	require.Empty(t, s.awayRSEs())
	marked, err := s.MarkedStorages(t.Context())
	require.NoError(t, err)
	require.ElementsMatch(t, []string{"UNMOUNTED", "FRESH"}, markableRSEs(marked))
}

// Two hosts have the same parent folder, and each has only the folder of its own RSE in it.
func TestMoverJudgesOnlyItsOwnStorages(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	parent, otherHost := t.TempDir(), filepath.Join(t.TempDir(), "a")
	a, b := filepath.Join(parent, "a"), filepath.Join(parent, "b")
	s.cfg.Folders = []string{parent}
	s.addRSE("A", "file://localhost"+a)
	s.addRSE("B", "file://localhost"+b)
	s.put("A", a, "f", "content")
	s.put("B", b, "g", "content")
	s.cfg.RSEExpression = "B"
	s.run()
	require.NoDirExists(t, filepath.Join(a, ".dapple-trash"))
	require.FileExists(t, filepath.Join(b, ".dapple-trash", "marker"))
	s.cfg.RSEExpression = "A"
	s.run()
	require.FileExists(t, filepath.Join(a, ".dapple-trash", "marker"))

	require.NoError(t, os.Rename(a, otherHost))
	s.cfg.RSEExpression = "B"
	s.run()
	require.Empty(t, s.awayRSEs())
}

func TestServerGetsAMarkerUnlessItIsSharedReadOnlyOrARedirector(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	own, shared, behind := t.TempDir(), t.TempDir(), t.TempDir()
	s.addRSE("OWN", startWebDAV(t, own))
	address, dataServer := startWebDAV(t, shared), startWebDAV(t, behind)
	s.addRSE("SHARED", address)
	s.addRSE("TWIN", address)
	readOnly := s.guardedFolder("READONLY", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == http.MethodPut || r.Method == "MKCOL", w, http.StatusForbidden)
	})
	redirector := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, dataServer+r.URL.Path[1:], http.StatusTemporaryRedirect)
	}))
	t.Cleanup(redirector.Close)
	s.addRSE("REDIRECTOR", redirector.URL+"/")
	for rse, folder := range map[string]string{"OWN": own, "SHARED": shared, "READONLY": readOnly, "REDIRECTOR": behind} {
		s.put(rse, folder, rse, "content")
	}
	require.Zero(t, s.run())
	require.FileExists(t, filepath.Join(own, ".dapple-trash", "marker"))
	for _, folder := range []string{shared, readOnly, behind} {
		require.NoDirExists(t, filepath.Join(folder, ".dapple-trash"))
	}

	require.NoError(t, os.RemoveAll(filepath.Join(own, ".dapple-trash")))
	s.giveUp("OWN", clientName("OWN"))
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.ErrorContains(t, m.Run(t.Context()), "lacks the marker of OWN")
	requireText(t, "content", own, "data", "OWN")
	require.Equal(t, []string{"OWN"}, s.awayRSEs())
}

// Apache checks that a name is free and then renames, so the second of two markers can replace the first.
func TestTwoMoversMarkAServerAtOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var overtaken atomic.Bool
	served := s.guardedFolder("DISK", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == "MOVE" && !overtaken.Swap(true) {
			other, err := New(s.cfg)
			if assert.NoError(t, err) {
				assert.NoError(t, other.Run(t.Context()))
			}
			r.Header.Set("Overwrite", "T")
		}
		return false
	})
	s.put("DISK", served, "f", "content")
	s.run()
	require.True(t, overtaken.Load())
	s.run()
	require.Empty(t, s.awayRSEs())
}

// The disk was unmounted before it got a marker.
func TestNoCopyIsWrittenIntoAnEmptyMountPoint(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	work, mountPoint := s.folder("WORK"), s.folder("ARCHIVE")
	s.put("ARCHIVE", t.TempDir(), "old", "content")
	file := s.put("WORK", work, "new", "content")
	s.want(file, "ARCHIVE")
	require.Equal(t, Progress{Failed: 1}, s.run())
	require.Contains(t, s.failure(file, "ARCHIVE"), "the disk may not be mounted")
	require.NoDirExists(t, filepath.Join(mountPoint, "data"))
}

func markableRSEs(storages []client.MarkedStorage) (names []string) {
	for _, one := range storages {
		if one.MayReport {
			names = append(names, one.RSE)
		}
	}
	return names
}

func TestCopyIsMadeAgainIfThePrefixChangesMeanwhile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var change sync.Once
	served := s.guardedFolder("DISK", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			change.Do(func() {
				disk, err := s.GetRSE(t.Context(), "DISK")
				if assert.NoError(t, err) {
					disk.Protocols[0].Prefix = "/new"
					assert.NoError(t, s.UpdateProtocol(t.Context(), "DISK", disk.Protocols[0]))
				}
			})
		}
		return false
	})
	rule := s.want(s.put("WORK", s.folder("WORK"), "f", "content"), "DISK")
	s.run()
	s.satisfied(rule)
	requireText(t, "content", served, "new", "data", "f")
}
