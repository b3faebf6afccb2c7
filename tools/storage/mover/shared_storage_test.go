package mover

import (
	"context"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/net/webdav"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// linkTo returns another path of a folder, which the mover may use.
func (s *site) linkTo(folder string) string {
	link := filepath.Join(s.t.TempDir(), "link")
	require.NoError(s.t, os.Symlink(folder, link))
	s.cfg.Folders = append(s.cfg.Folders, link)
	return link
}

// An RSE has the storage of another one by mistake. The copy there fails, its rule ends, and the only file stays.
func TestDeletionSparesTheFileOfAnotherRSE(t *testing.T) {
	t.Parallel()
	local := func(_ *site, folder string) string { return "file://localhost" + folder }
	linked := func(s *site, folder string) string { return "file://localhost" + s.linkTo(folder) }
	served := func(s *site, folder string) string { return startWebDAV(s.t, folder) }
	s := newSite(t)
	for name, ways := range map[string][2]func(*site, string) string{
		"SAME": {local, local}, "LINK": {local, linked}, "PORT": {served, served}, "WEB": {local, served}, "LOCAL": {served, local},
	} {
		folder := t.TempDir()
		s.cfg.Folders = append(s.cfg.Folders, folder)
		s.addRSE(name, ways[0](s, folder))
		s.addRSE(name+"_TOO", ways[1](s, folder))
		file := s.put(name, folder, name, "content")
		s.want(file, name)
		rule := s.want(file, name+"_TOO")
		require.EqualValues(t, 1, s.run().Failed, name)
		s.end(rule)
		require.EqualValues(t, 1, s.run().Deleted, name)
		require.Equal(t, map[string]string{name: "AVAILABLE"}, s.states(file))
		left, err := filepath.Glob(filepath.Join(folder, "data", "*"))
		require.NoError(t, err)
		require.Equal(t, []string{filepath.Join(folder, "data", name)}, left)
	}
}

// The disk of ONE is also mounted in the place of that of TWO for a while, so both replicas seem to be one file.
func TestDeletionWaitsWhileItsDiskStandsInForAnother(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	first, second := s.want(file, "ONE"), s.want(file, "TWO")
	require.EqualValues(t, 1, s.run().Copied)
	s.run() // marks TWO
	require.NoError(t, os.Rename(two, two+".away"))
	require.NoError(t, os.Symlink(one, two))
	s.end(second)
	s.end(first)
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.ErrorIs(t, m.Run(t.Context()), marker.ErrAway)
	require.EqualValues(t, 1, m.Progress().Failed)
	require.Contains(t, s.states(file), "ONE", "the stored file would stay for good")
}

func TestFileOfTwoRSEsGoesWithItsLastReplica(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.folder("ONE")
	s.addRSE("TWO", "file://localhost"+s.linkTo(folder))
	file := s.put("ONE", folder, "f", "content")
	s.put("TWO", folder, "f", "content")
	last := s.want(file, "ONE")
	s.end(s.want(file, "TWO"))
	require.EqualValues(t, 1, s.run().Deleted)
	require.FileExists(t, filepath.Join(folder, "data", "f"))
	s.end(last)
	require.EqualValues(t, 1, s.run().Deleted)
	require.NoFileExists(t, filepath.Join(folder, "data", "f"))
}

// A folder is also served as a second RSE, and both replicas were registered by hand. No marker tells that they are one file.
func TestDeletionSparesTheFileThatAServerServes(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	folder := s.folder("DISK")
	s.addRSE("WEB", startWebDAV(t, folder))
	file := s.put("DISK", folder, "f", "content")
	s.put("WEB", folder, "f", "content")
	s.giveUp("DISK", file)
	require.Equal(t, Progress{Deleted: 1}, s.run())
	requireText(t, "content", folder, "data", "f")
}

// A backup that cp -al has made has the content of its originals, and shares all damage with them.
func TestHardLinkIsNoSecondCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	file := s.put("ONE", one, "f", "content")
	require.NoError(t, os.Mkdir(filepath.Join(two, "data"), 0o755))
	require.NoError(t, os.Link(filepath.Join(one, "data", "f"), filepath.Join(two, "data", "f")))
	s.want(file, "TWO")
	require.EqualValues(t, 1, s.run().Failed)
	require.Contains(t, s.failure(file, "TWO"), "not be a second copy")
}

// One storage has two addresses. A request that fails is no proof that they are two storages.
func TestFileStaysIfAProbeFails(t *testing.T) {
	t.Parallel()
	m, folder, _ := newDeleter(t)
	file := filepath.Join(folder, "d", "f")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	address := func(failing string) string {
		files := &webdav.Handler{FileSystem: webdav.Dir(folder), LockSystem: webdav.NewMemLS()}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method == failing {
				w.WriteHeader(http.StatusServiceUnavailable)
				return
			}
			files.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		return server.URL + "/d/f"
	}
	for _, failing := range [][2]string{{http.MethodHead, ""}, {http.MethodPut, ""}, {"", http.MethodHead}} {
		job := &deletionJob{Trash: trashOff, Purge: new(true), Unproven: true, Others: []client.Source{{RSE: "TWIN", PFNs: []string{address(failing[1])}}}}
		job.PFNs = []string{address(failing[0])}
		require.ErrorContains(t, m.deleter.deleteReplica(t.Context(), job, soon()), "503", failing)
		require.FileExists(t, file)
	}
}

// A storage that hangs holds up only the deletions that depend on its answer, and only once.
func TestSilentOtherStorageIsLeftAlone(t *testing.T) {
	t.Parallel()
	m, folder, _ := newDeleter(t)
	other := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		<-r.Context().Done()
		return true
	}})
	file := filepath.Join(folder, "d", "f")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	job := &deletionJob{Trash: trashOff, Purge: new(true), Unproven: true, Others: []client.Source{{RSE: "SLOW", PFNs: []string{other.URL + "/d/f"}}}}
	job.PFNs = []string{"file://localhost" + file}
	stored, pfn, err := m.findFile(job.PFNs)
	require.NoError(t, err)

	// Only the comparison gets the short Stall. On a busy machine, it could also pass for the look at the file itself.
	m.cfg.Stall = 50 * time.Millisecond
	require.ErrorIs(t, m.deleter.compareWith(t.Context(), &deletion{deletionJob: job, file: stored, pfn: pfn}, job.Others[0]), errStalled)
	m.cfg.Stall = time.Minute
	require.ErrorIs(t, m.deleter.deleteReplica(t.Context(), job, soon()), errSilent)
	require.FileExists(t, file)

	job.Unproven = false
	require.NoError(t, m.deleter.deleteReplica(t.Context(), job, soon()))
	require.NoFileExists(t, file)
}

// The storage may delete the file long after the mover has gone, so no other mover may make way for a new copy.
func TestDeletionUnderWayKeepsItsLease(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	running, stop := context.WithCancel(t.Context())
	defer stop()
	server := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodDelete {
			stop()
			<-r.Context().Done()
		}
		return r.Method == http.MethodDelete
	}})
	s.addRSE("SLOW", server.URL+"/")
	server.Put("/data/f", "content")
	s.destroyAtOnce("SLOW")
	file := s.put("SLOW", t.TempDir(), "f", "content")
	s.end(s.want(file, "SLOW"))
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.NoError(t, m.Run(running))
	jobs, err := s.LeaseDeletions(t.Context(), client.Lease{Limit: 1, Seconds: 60})
	require.NoError(t, err)
	require.Empty(t, jobs)
	require.ErrorIs(t, s.DeleteReplicas(t.Context(), "SLOW", []client.DIDName{file}), client.ErrConflict)
}
