package mover

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// trashOnDisk returns the files and folders that entries of the trash have on a storage.
func trashOnDisk(t *testing.T, folder string) []string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(folder, ".dapple-trash", "*-*"))
	require.NoError(t, err)
	return found
}

// The disk of the other copy dies, and the mover notices only that its folder is missing.
func TestDeletionSurvivesADeadBackupDisk(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "run1/f", "content")
	s.want(file, "TWO")
	s.run()
	s.giveUp("ONE", file)
	require.NoError(t, os.RemoveAll(two))
	s.cfg.Folders = []string{one}
	require.Equal(t, Progress{Deleted: 1}, s.run())
	entries := trashOnDisk(t, one)
	require.Len(t, entries, 1)
	requireText(t, "content", entries[0], "data", "run1", "f")
}

func TestPurgeKeepsTheLastCopyOfAWantedFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, one, _ := t.Context(), s.folder("ONE"), s.folder("TWO")
	s.makeScratch("ONE")
	require.NoError(t, s.SetRSEAttribute(ctx, "ONE", "trash_days", "0.000000001"))
	for _, name := range []string{"doubted", "good"} {
		s.want(s.put("ONE", one, name, "content"), "TWO")
	}
	s.run()
	s.giveUp("ONE", clientName("doubted"))
	s.giveUp("ONE", clientName("good"))
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.NoError(t, m.newQueue(m.deleter.leaseDeletions, nil, m.deleter.reportDeletions).run(ctx))
	require.Len(t, s.trash(), 2)
	_, err = s.DeclareSuspiciousAt(ctx, "TWO", []client.DIDName{clientName("doubted")}, "unreadable")
	require.NoError(t, err)
	s.run()
	kept := s.trash()
	require.Len(t, kept, 1)
	require.Contains(t, kept[0].Error, "the file is still wanted")
	requireText(t, "content", one, kept[0].TrashPath)
	require.Equal(t, "doubted", kept[0].Name)

	require.NoError(t, s.EmptyTrash(ctx, []uint64{kept[0].ID}))
	s.run()
	require.Empty(t, s.trash())
	require.Empty(t, trashOnDisk(t, one))
}

func TestEvictionFreesSpaceAtOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	full, greedy, roomy := s.folder("FULL"), s.folder("GREEDY"), s.folder("ROOMY")
	s.makeScratch("FULL", "GREEDY")
	s.setLimit("FULL", "MaxSpaceAvailable", 1000)
	s.setLimit("FULL", "MinFreeSpace", 999)
	require.NoError(t, s.SetRSEAttribute(t.Context(), "GREEDY", "greedyDeletion", true))
	for rse, folder := range map[string]string{"FULL": full, "GREEDY": greedy, "ROOMY": roomy} {
		ids, err := s.AddRules(t.Context(), []client.DIDName{s.put(rse, folder, rse, "content")}, client.NewRule{Copies: 1, RSEExpression: rse})
		require.NoError(t, err)
		s.end(ids[0])
	}
	var deleted int64
	require.Eventually(t, func() bool { deleted += s.run().Deleted; return deleted == 2 }, time.Minute, 10*time.Millisecond)
	require.Empty(t, s.trash())
	require.NoFileExists(t, filepath.Join(full, "data", "FULL"))
	require.NoFileExists(t, filepath.Join(greedy, "data", "GREEDY"))
	s.cfg.Greedy = true
	require.Eventually(t, func() bool { return s.run().Deleted == 1 }, time.Minute, 10*time.Millisecond)
	require.Len(t, trashOnDisk(t, roomy), 1, "a greedy mover is no lack of space")
}

// The disk has no block left for a folder in the trash.
func TestFullStorageIsFreedByEmptyingTheTrash(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == "MKCOL", w, http.StatusInsufficientStorage) || answerIf(r.Method == "MOVE", w, http.StatusInternalServerError)
	})
	for _, name := range []string{"purged", "restored", "rewritten"} {
		s.giveUp("WEB", s.put("WEB", web, name, "content"))
	}
	require.Equal(t, Progress{Deleted: 3}, s.run())
	overwrite(t, filepath.Join(web, "data", "rewritten"), "CONTENT", time.Minute)
	for _, entry := range s.trash() {
		require.FileExists(t, filepath.Join(web, entry.TrashPath))
		if entry.Name == "restored" {
			require.NoError(t, s.RestoreTrash(t.Context(), []uint64{entry.ID}))
		} else {
			require.NoError(t, s.EmptyTrash(t.Context(), []uint64{entry.ID}))
		}
	}
	require.Zero(t, s.run())
	require.Empty(t, s.trash())
	require.NoFileExists(t, filepath.Join(web, "data", "purged"))
	requireText(t, "CONTENT", web, "data", "rewritten")
	requireText(t, "content", web, "data", "restored")
	require.Equal(t, map[string]string{"WEB": "AVAILABLE"}, s.states(clientName("restored")))
}

func TestDeletionOnAnEmptyMountPointFails(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.folder("LOCAL")
	s.addRSE("WEB", startWebDAV(t, t.TempDir()))
	disk := t.TempDir()
	s.giveUp("LOCAL", s.put("LOCAL", disk, "local", "content"))
	s.giveUp("WEB", s.put("WEB", disk, "web", "content"))
	require.Equal(t, Progress{Failed: 2}, s.run())
}

func TestPathsInTheTrashAreRefused(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.folder("ONE")
	require.ErrorContains(t, s.Quarantine(t.Context(), "ONE", []string{".dapple-trash/68/1798502289-616"}), "lies in the trash")
	require.ErrorContains(t, s.AddReplicas(t.Context(), "ONE", []client.NewFile{{Scope: "data", Name: "a/.dapple-trash/f", Bytes: 1}}), "lies in the trash")
}

func TestFirstCopyDisplacesNoUnknownFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	overwrite(t, filepath.Join(two, "data", "f"), "another", -time.Hour)
	s.want(file, "TWO")
	require.EqualValues(t, 1, s.run().Failed)
	require.Contains(t, s.failure(file, "TWO"), "the catalogue does not know it")
	requireText(t, "another", two, "data", "f")
}

// The server cannot rename, and the first attempt to restore has made its copy before it failed.
func TestRestoreByCopyCanBeRepeated(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var refuses atomic.Bool
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		return answerIf(r.Method == "MOVE" && !strings.HasSuffix(r.URL.Path, ".part"), w, http.StatusMethodNotAllowed) ||
			answerIf(r.Method == http.MethodDelete && inTrash(r.URL.Path) && refuses.Load(), w, http.StatusServiceUnavailable)
	})
	s.giveUp("WEB", s.put("WEB", web, "f", "content"))
	s.run()
	for _, failures := range []int64{1, 0} {
		refuses.Store(failures == 1)
		require.NoError(t, s.RestoreTrash(t.Context(), []uint64{s.trash()[0].ID}))
		require.Equal(t, failures, s.run().Failed)
	}
	require.Equal(t, map[string]string{"WEB": "AVAILABLE"}, s.states(clientName("f")))
	require.Contains(t, s.reasons()["f"], "a restore found equal content")
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{s.trash()[0].ID}))
	s.run()
	requireText(t, "content", web, "data", "f")
	require.Empty(t, s.trash())
	require.Empty(t, trashOnDisk(t, web))
}

// The Milton library responds so for a locked file.
func TestMultiStatusIsNoDeletion(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
		if answerIf(r.Method == http.MethodDelete, w, http.StatusMultiStatus) {
			_, _ = io.WriteString(w, `<multistatus xmlns="DAV:"><response><status>HTTP/1.1 423 Locked</status></response></multistatus>`)
		}
		return r.Method == http.MethodDelete
	})
	s.destroyAtOnce("WEB")
	s.giveUp("WEB", s.put("WEB", web, "f", "content"))
	require.Equal(t, Progress{Failed: 1}, s.run())
}

func TestFailedCopyNamesTheDestination(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	overwrite(t, filepath.Join(two, "data"), "a file in the place of a folder", 0)
	s.want(file, "TWO")
	s.run()
	require.Regexp(t, "^writing at TWO: ", s.failure(file, "TWO"))
}

// The storage takes Run1.dat and run1.dat for one name, as an exFAT disk does.
func TestCopyDisplacesNoFileOfAnotherSpelling(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	usb := s.guardedFolder("USB", func(_ http.ResponseWriter, r *http.Request) bool {
		r.URL.Path = strings.ToLower(r.URL.Path)
		r.Header.Set("Destination", strings.ToLower(r.Header.Get("Destination")))
		return false
	})
	work := s.folder("WORK")
	s.want(s.put("WORK", work, "Run1.dat", "old run"), "USB")
	require.EqualValues(t, 1, s.run().Copied)
	s.want(s.put("WORK", work, "run1.dat", "new run"), "USB")
	require.EqualValues(t, 1, s.run().Failed)
	requireText(t, "old run", usb, "data", "run1.dat")
	require.Empty(t, s.trash())
}

func TestRepairDestroysNothingWhileDeletionsArePaused(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, folders := s.folder("ONE"), map[string]string{"TRASH": s.folder("TRASH"), "NONE": s.folder("NONE")}
	s.destroyAtOnce("NONE")
	file := s.put("ONE", one, "f", "content")
	s.want(file, "TRASH")
	s.want(file, "NONE")
	s.run()
	s.setSetting("pause-deletions", "true")
	for rse, folder := range folders {
		overwrite(t, filepath.Join(folder, "data", "f"), "CONTENT", -time.Hour)
		s.declareBad(rse, file)
	}
	s.run()
	for rse, folder := range folders {
		requireText(t, "CONTENT", folder, "data", "f")
		require.Contains(t, s.obstacle(file, rse), "deletions are paused")
	}

	s.setSetting("pause-deletions", "false")
	s.run()
	requireText(t, "content", folders["TRASH"], "data", "f")
}

// An application writes a file, and a mover trashes it before the application registers it under a new name.
func TestPurgeGivesBackOnlyTheContentThatWasRegisteredAtItsPath(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	ctx, one := t.Context(), s.folder("ONE")
	require.NoError(t, s.AddRSE(ctx, "APP", client.RSESettings{Deterministic: new(false)}))
	on := client.Priorities{Read: 1, Write: 1, Delete: 1}
	require.NoError(t, s.AddProtocol(ctx, "APP", client.Protocol{
		Scheme: "file", Hostname: "localhost", Prefix: one + "/data", Impl: "rucio.rse.protocols.posix.Default", LAN: on, WAN: on,
	}))
	register := func(name, path, content string) {
		require.NoError(t, s.AddReplicas(ctx, "APP", []client.NewFile{{
			Scope: "data", Name: name, Bytes: 7, Adler32: checksumsOf(content).Adler32, PFN: "file://localhost" + one + "/data/" + path,
		}}))
	}
	for _, path := range []string{"same", "other"} {
		store(t, one, path, "content", time.Now().Add(-time.Hour))
		register("old-"+path, path, "content")
		s.giveUp("APP", clientName("old-"+path))
	}
	require.Equal(t, Progress{Deleted: 2}, s.run())
	register("new-same", "same", "content")
	register("new-other", "other", "CONTENT")
	for _, entry := range s.trash() {
		require.NoError(t, s.EmptyTrash(ctx, []uint64{entry.ID}))
	}
	require.Zero(t, s.run())
	require.Empty(t, s.trash())
	require.Equal(t, "content", contentOf(t, one, "same"))
	require.NoFileExists(t, filepath.Join(one, "data", "other"))
}
