package mover

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
)

// guardedFolder adds an RSE at a WebDAV server whose requests pass a function, which returns true if it has answered.
func (s *site) guardedFolder(rse string, intercept func(w http.ResponseWriter, r *http.Request) bool) string {
	folder := s.t.TempDir()
	files := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !intercept(w, r) {
			files.ServeHTTP(w, r)
		}
	}))
	s.t.Cleanup(server.Close)
	s.addRSE(rse, server.URL+"/")
	return folder
}

func answerIf(condition bool, w http.ResponseWriter, status int) bool {
	if condition {
		w.WriteHeader(status)
	}
	return condition
}

// A quarantined file is registered while it moves to the trash, and the storage fails to move it back.
func TestPurgeGivesARegisteredFileBack(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var failed atomic.Bool
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == "MOVE" && !inTrash(r.URL.Path) {
			assert.NoError(t, s.AddReplicas(r.Context(), "WEB", []client.NewFile{{Scope: "data", Name: "late", Bytes: 7}}))
		}
		return answerIf(r.Method == "MOVE" && inTrash(r.URL.Path) && !failed.Load(), w, http.StatusServiceUnavailable)
	})
	overwrite(t, filepath.Join(web, "data", "late"), "content", -time.Hour)
	require.NoError(t, os.MkdirAll(filepath.Join(web, ".dapple-trash"), 0o755))
	require.NoError(t, s.Quarantine(t.Context(), "WEB", []string{"data/late"}))
	s.cfg.Quarantined = time.Nanosecond
	s.run()
	failed.Store(true)
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{s.trash()[0].ID}))
	s.run()
	requireText(t, "content", web, "data", "late")
	require.Empty(t, s.trash())
}

// A proxy answers 404 for a moment.
func TestOneMissingRouteDoesNotTurnTheTrashOff(t *testing.T) {
	t.Parallel()
	s := newGuardedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.URL.Path == "/trash/add", w, http.StatusNotFound)
	})
	one, two := s.folder("ONE"), s.folder("TWO")
	overwrite(t, filepath.Join(one, "data", "dark"), "dark", -time.Hour)
	overwrite(t, filepath.Join(two, "data", "f"), "con", -time.Hour)
	require.NoError(t, s.Quarantine(t.Context(), "ONE", []string{"data/dark"}))
	s.want(s.put("ONE", one, "f", "content"), "TWO")
	s.cfg.Quarantined = time.Nanosecond
	s.run()
	assert.FileExists(t, filepath.Join(one, "data", "dark"))
	requireText(t, "con", two, "data", "f")
}

// The error of such a deletion gives this advice.
func TestFileOfAnotherSizeGoesAfterItIsDeclaredBad(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	file := s.put("ONE", one, "f", "content")
	s.folder("TWO")
	s.want(file, "TWO")
	s.run()
	overwrite(t, filepath.Join(one, "data", "f"), "cut", -time.Hour)
	s.giveUp("ONE", file)
	require.Equal(t, Progress{Failed: 1}, s.run())
	s.declareBad("ONE", file)
	require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 100*time.Millisecond)
	requireText(t, "cut", one, s.trash()[0].TrashPath)
}

// The trash is off, and a rule ends before its copy has arrived. A file at that path may be a broken copy, or a user's new file.
func TestReplicaThatNeverArrivedTakesOnlyItsOwnBytes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.turnTrashOff("TWO")
	s.cfg.Copy = false
	texts := map[string]string{"whole": "content", "part": "con", "part-ahead": "con", "other": "CONTENT", "longer": "content, and more"}
	for name, text := range texts {
		rule := s.want(s.put("ONE", one, name, "content"), "TWO")
		overwrite(t, filepath.Join(two, "data", name), text, map[string]time.Duration{"part-ahead": time.Minute}[name]) // a clock that is ahead
		s.end(rule)
	}
	var all Progress
	require.Eventually(t, func() bool {
		done := s.run()
		all.Deleted, all.Failed = all.Deleted+done.Deleted, all.Failed+done.Failed
		return int(all.Deleted+all.Failed) >= len(texts)
	}, time.Minute, 10*time.Millisecond)
	require.Zero(t, all.Failed)
	left, err := filepath.Glob(filepath.Join(two, "data", "*"))
	require.NoError(t, err)
	require.Equal(t, []string{filepath.Join(two, "data", "longer"), filepath.Join(two, "data", "other")}, left)
}

func TestDeletionAtAServerWithoutHEAD(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == http.MethodHead || r.Method == "PROPFIND" || r.Method == "MOVE", w, http.StatusMethodNotAllowed)
	})
	s.giveUp("WEB", s.put("WEB", web, "f", "content"))
	require.Equal(t, Progress{Deleted: 1}, s.run())
	requireText(t, "content", web, s.trash()[0].TrashPath)
}

// The storage takes new files, but neither renames nor deletes. Each attempt would leave one more copy in the trash.
func TestRefusedDeletionDoesNotFillTheTrash(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var copies atomic.Int32
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut {
			copies.Add(1)
		}
		return answerIf(r.Method == "MOVE" || r.Method == http.MethodDelete, w, http.StatusForbidden)
	})
	overwrite(t, filepath.Join(web, "data", "dark"), "dark", -time.Hour)
	require.NoError(t, s.Quarantine(t.Context(), "WEB", []string{"data/dark"}))
	s.cfg.Quarantined = time.Nanosecond
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.NoError(t, m.deleter.emptyEachQuarantine(t.Context()))
	first := copies.Load()
	require.NoError(t, m.deleter.emptyEachQuarantine(t.Context()))
	require.Equal(t, first, copies.Load())
	require.EqualValues(t, 2, m.Progress().Failed)
	require.Len(t, s.trash(), 1)
}

func TestLinkInTheTrashIsPurgedAfterItsFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	overwrite(t, filepath.Join(one, "data", "target"), "content", -time.Hour)
	require.NoError(t, os.Symlink("target", filepath.Join(one, "data", "link")))
	s.giveUp("ONE", s.put("ONE", one, "link", "content"))
	s.run()
	require.NoError(t, os.Remove(filepath.Join(one, "data", "target")))
	entry := s.trash()[0]
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{entry.ID}))
	require.Zero(t, s.run().Failed)
	require.Empty(t, s.trash())
	require.NoFileExists(t, filepath.Join(one, entry.TrashPath))
}

// Deletions cannot renew their leases, so one that is too short for a file would never let it go.
func TestLeaseGrowsForAFileThatOutlastsIt(t *testing.T) {
	t.Parallel()
	var longest atomic.Int64
	s := newGuardedSite(t, func(_ http.ResponseWriter, r *http.Request) bool {
		if r.URL.Path == "/deletions/lease" {
			var lease struct{ Seconds int64 }
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(body))
			assert.NoError(t, json.Unmarshal(body, &lease))
			longest.Store(max(longest.Load(), lease.Seconds))
		}
		return false
	})
	s.guardedFolder("WEB", func(_ http.ResponseWriter, r *http.Request) bool {
		if longest.Load() == 1 && strings.HasSuffix(r.URL.Path, "/large") {
			_, _ = io.Copy(io.Discard, r.Body)
			<-r.Context().Done()
		}
		return false
	})
	require.NoError(t, s.AddReplicas(t.Context(), "WEB", []client.NewFile{{Scope: "data", Name: "large", Bytes: 1 << 30}}))
	s.giveUp("WEB", clientName("large"))
	s.cfg.Lease = time.Second
	require.Eventually(t, func() bool { return s.run().Failed > 0 }, time.Minute, 10*time.Millisecond)
	require.Greater(t, longest.Load(), int64(200))
}

// A proxy gives up on a slow MOVE, which the server behind it may still carry out.
func TestMoveThatAProxyGivesUpKeepsItsEntry(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == "MOVE", w, http.StatusGatewayTimeout)
	})
	s.giveUp("WEB", s.put("WEB", web, "f", "content"))
	require.Equal(t, Progress{Failed: 1}, s.run())
	require.Len(t, s.trash(), 1)
}

// The storage may still move the old file to the trash. It would take a new copy instead.
func TestNoCopyFollowsAnUnansweredMove(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var (
		two   string
		moves atomic.Int32
	)
	one := s.guardedFolder("ONE", func(http.ResponseWriter, *http.Request) bool { return false })
	two = s.guardedFolder("TWO", func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method == "MOVE" && r.URL.Path == "/data/f" && moves.Add(1) == 1 {
			panic(http.ErrAbortHandler)
		}
		if r.Method == "COPY" {
			assert.NoError(t, os.WriteFile(filepath.Join(two, r.URL.Path), []byte("content"), 0o644))
			_, _ = io.WriteString(w, "success: Created\n")
		}
		return r.Method == "COPY"
	})
	overwrite(t, filepath.Join(two, "data", "f"), "con", -time.Hour)
	s.want(s.put("ONE", one, "f", "content"), "TWO")
	require.Zero(t, s.run().Copied)
	require.EqualValues(t, 1, moves.Load())
}

// The edit is in no other copy, however often the file has been restored.
func TestRestoredEditIsNotDestroyed(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, _ := s.folder("ONE"), s.folder("TWO")
	file, path := s.put("ONE", one, "f", "content"), filepath.Join(one, "data", "f")
	s.want(file, "TWO")
	s.run()
	overwrite(t, path, "CONTENT", 0)
	s.giveUp("ONE", file)
	s.run()
	require.NoError(t, s.RestoreTrash(t.Context(), []uint64{s.trash()[0].ID}))
	s.run()
	s.giveUp("ONE", file)
	require.Equal(t, Progress{Deleted: 1}, s.run())
	require.Len(t, s.trash(), 1)
}

// No deletion and no storage check would ever remove such a copy.
func TestNoCopyIsWrittenIntoATrash(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.setSetting("path-algorithm/opaque", "{md5}")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "lfn2pfn_algorithm", "opaque"))
	file := s.put("ONE", one, "a/.dapple-trash/f", "content")
	s.want(file, "TWO")
	s.run()
	require.NoDirExists(t, filepath.Join(two, "data"))
	require.Contains(t, s.failure(file, "TWO"), "reserved for the trash")
}
