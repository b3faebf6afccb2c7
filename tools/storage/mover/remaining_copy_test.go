package mover

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// newPurgingSite returns a site whose mover serves only ONE, and is about to destroy the file f there.
func newPurgingSite(t *testing.T) (s *site, one string) {
	t.Helper()
	testrun.Slow(t)
	t.Parallel()
	s = newSite(t)
	one, s.cfg.RSEExpression = s.folder("ONE"), "ONE"
	s.destroyAtOnce("ONE")
	s.giveUp("ONE", s.put("ONE", one, "f", "content"))
	return s, one
}

// requireKept runs a mover. The trash must then have f with a reason or, if reason is "", f must be gone.
func (s *site) requireKept(folder, reason string) {
	s.t.Helper()
	s.run()
	require.NoFileExists(s.t, filepath.Join(folder, "data", "f"))
	entries := s.trash()
	if reason == "" {
		require.Empty(s.t, entries)
		return
	}
	require.Len(s.t, entries, 1)
	require.Equal(s.t, "KEPT", entries[0].State)
	require.Contains(s.t, entries[0].Error, reason)
	requireText(s.t, "content", folder, entries[0].TrashPath)
}

func TestPurgeLooksAtACopyInAFolder(t *testing.T) {
	for name, harm := range map[string]func(folder string) error{
		"missing":   func(folder string) error { return os.Remove(folder + "/data/f") },
		"truncated": func(folder string) error { return os.Truncate(folder+"/data/f", 1) },
		"emptied":   func(folder string) error { return os.RemoveAll(folder + "/data") },
	} {
		t.Run(name, func(t *testing.T) {
			s, one := newPurgingSite(t)
			two := s.folder("TWO")
			s.put("TWO", two, "f", "content")
			require.NoError(t, harm(two))
			s.requireKept(one, "the file is still wanted")
			open, err := client.Collect(s.ListDeclarations(t.Context(), client.DeclarationQuery{State: "S", Open: true}))
			require.NoError(t, err)
			require.Len(t, open, 1)
			require.Equal(t, map[string]string{"TWO": "AVAILABLE"}, s.states(clientName("f")))
			require.NoError(t, s.EmptyTrash(t.Context(), []uint64{s.trash()[0].ID}))
			s.requireKept(one, "")
		})
	}
}

func TestPurgeTriesTheNextCopy(t *testing.T) {
	s, one := newPurgingSite(t)
	s.folder("TWO")
	s.put("TWO", t.TempDir(), "f", "content")
	s.put("THREE", s.folder("THREE"), "f", "content")
	s.requireKept(one, "")
}

func TestPurgeLooksAtACopyOnAServer(t *testing.T) {
	for status, reason := range map[int]string{http.StatusUnauthorized: "", http.StatusForbidden: "", http.StatusInternalServerError: "at WEB"} {
		t.Run(http.StatusText(status), func(t *testing.T) {
			s, one := newPurgingSite(t)
			web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
				return answerIf(reason == "" || strings.HasSuffix(r.URL.Path, "/f"), w, status)
			})
			s.put("WEB", web, "f", "content")
			s.requireKept(one, reason)
			s.requireKept(one, reason)
		})
	}
}

func TestPurgeStagesNothingFromTape(t *testing.T) {
	s, one := newPurgingSite(t)
	var looks, reads atomic.Int64
	tape := s.guardedFolder("TAPE", func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/f") {
			if looks.Add(1); r.Method != http.MethodHead || r.Header.Get("Want-Digest") != "" {
				reads.Add(1)
			}
		}
		return false
	})
	require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "TAPE"}, map[string]string{"rse_type": "TAPE"}, nil))
	s.put("TAPE", tape, "f", "content")
	s.requireKept(one, "")
	require.EqualValues(t, 1, looks.Load())
	require.Zero(t, reads.Load())
}

func TestPurgeDoesNotCountALinkIntoTheTrash(t *testing.T) {
	s, one := newPurgingSite(t)
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "trash_days", "0.000000001"))
	two := s.folder("TWO")
	s.put("TWO", two, "f", "content")
	s.cfg.Folders, s.cfg.KeepTrash = []string{filepath.Dir(one)}, true
	s.run()
	require.NoError(t, os.Remove(two+"/data/f"))
	require.NoError(t, os.Symlink(filepath.Join("../..", filepath.Base(one), s.trash()[0].TrashPath), two+"/data/f"))
	s.cfg.KeepTrash = false
	s.requireKept(one, "the same file")
}

// The storage was full when the file was deleted, so the file has stayed at the path that its new content needs.
func TestCopyFinishesAMoveToTheTrash(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	var roomy atomic.Bool
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(!roomy.Load() && (r.Method == "MKCOL" || r.Method == "MOVE"), w, http.StatusInsufficientStorage)
	})
	s.giveUp("WEB", s.put("WEB", web, "f", "content"))
	overwrite(t, web+"/data/f", "content", -time.Hour)
	s.run()
	unmoved := s.trash()[0]
	roomy.Store(true)
	s.want(s.put("ONE", s.folder("ONE"), "f", "rewritten"), "WEB")
	require.EqualValues(t, 1, s.run().Copied)
	entries := s.trash()
	require.Len(t, entries, 1)
	require.Equal(t, unmoved.ID, entries[0].ID)
	requireText(t, "content", web, entries[0].TrashPath)
	requireText(t, "rewritten", web, "data", "f")
}

// The server serves the folder of TWO, and takes no probe.
func TestPurgeDoesNotCountItsOwnFileOnAFullServer(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == http.MethodPut, w, http.StatusInsufficientStorage)
	})
	s.addRSE("TWO", "file://localhost"+web)
	s.cfg.Folders = []string{web}
	file := s.put("TWO", web, "f", "content")
	s.run() // writes the marker
	s.put("WEB", web, "f", "content")
	s.destroyAtOnce("WEB")
	s.giveUp("WEB", file)
	s.requireKept(web, "the file is still wanted")
}

func TestPurgeDoubtsARefusalIfTheLoginWorks(t *testing.T) {
	s, one := newPurgingSite(t)
	var gone atomic.Bool
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(gone.Load() && strings.HasSuffix(r.URL.Path, "/f"), w, http.StatusForbidden)
	})
	s.put("WEB", web, "f", "content")
	s.cfg.RSEExpression = "WEB"
	s.run() // writes the marker
	s.cfg.RSEExpression = "ONE"
	gone.Store(true)
	s.requireKept(one, "403")
}
