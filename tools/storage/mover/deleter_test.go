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
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// newDeleter returns a mover that deletes in a folder, and its catalogue, which takes new states.
func newDeleter(t *testing.T) (m *Mover, folder string, catalogue *teststorage.Server) {
	t.Helper()
	folder = t.TempDir()
	require.NoError(t, os.Mkdir(filepath.Join(folder, "d"), 0o700))
	catalogue = teststorage.Start(t, teststorage.Kind{Answer: teststorage.Status(http.StatusOK, http.MethodPut, http.MethodPost)})
	catalogue.Put("/dumps/replicas", "") // the RSEs have no other files
	api, err := client.New(client.Config{URLs: []string{catalogue.URL}, Token: "token"})
	require.NoError(t, err)
	t.Cleanup(api.Close)
	m, err = New(Config{Client: api, Delete: true, Folders: []string{folder}})
	require.NoError(t, err)
	t.Cleanup(m.replicas.Close)
	return m, folder, catalogue
}

// lastCopyAt is the last copy of a file with the text "content".
func lastCopyAt(pfn string) *deletionJob {
	file := client.DeletionJob{Job: client.Job{Name: pfn}, Bytes: 7, Adler32: "0bcb02fc", PFNs: []string{pfn}}
	return &deletionJob{DeletionJob: file, Lost: true, Trash: trashOff, Purge: new(true)}
}

func soon() time.Time { return time.Now().Add(time.Hour) }

// The last copy of a file that was declared bad is deleted only if it is proven to be damaged.
func TestLastCopiesAreReadFirst(t *testing.T) {
	t.Parallel()
	m, folder, _ := newDeleter(t)
	var reads atomic.Int32
	wrongOnce := func(w http.ResponseWriter, r *http.Request) bool {
		wrong := r.Method == http.MethodGet && reads.Add(1) == 1
		if wrong {
			_, _ = io.WriteString(w, "CONTENT")
		}
		return wrong
	}
	for name, c := range map[string]struct {
		text   string
		answer func(http.ResponseWriter, *http.Request) bool
		stays  bool
	}{
		"whole":   {"content", nil, true},
		"damaged": {"CONTENT", nil, false},
		"part":    {"con", nil, false},
		"login":   {"CONTENT", teststorage.Login(), true},
		"silent":  {"CONTENT", teststorage.Silence(http.MethodGet), true},
		"202":     {"content", teststorage.Status(202, http.MethodGet), true},
		"204":     {"content", teststorage.Status(204, http.MethodGet), true},
		"403":     {"CONTENT", teststorage.Status(403, http.MethodGet), true},
		"404":     {"content", teststorage.Status(404, http.MethodGet), true},
		"page":    {"content", teststorage.Page(http.MethodGet), true},
		"once":    {"content", wrongOnce, true},
	} {
		t.Run(name, func(t *testing.T) {
			server := teststorage.Start(t, teststorage.Kind{Answer: c.answer})
			server.Put("/d/f", c.text)
			err := m.deleter.deleteReplica(t.Context(), lastCopyAt(server.URL+"/d/f"), soon())
			_, found := server.Get("/d/f")
			require.Equal(t, c.stays, found)
			require.Equal(t, c.stays, err != nil, err)
			if c.answer != nil {
				require.Empty(t, server.Requests(http.MethodDelete))
				return
			}
			file := filepath.Join(folder, "d", name)
			require.NoError(t, os.WriteFile(file, []byte(c.text), 0o600))
			err = m.deleter.deleteReplica(t.Context(), lastCopyAt("file://localhost"+file), soon())
			require.Equal(t, c.stays, err != nil, err)
			_, err = os.Stat(file)
			require.Equal(t, c.stays, err == nil)
		})
	}
}

// A last copy is missing only if its folder is there. Nothing is deleted then: the file may come back at any time.
func TestMissingLastCopies(t *testing.T) {
	t.Parallel()
	m, folder, _ := newDeleter(t)
	away := false
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, _ *http.Request) bool {
		if away {
			w.WriteHeader(http.StatusNotFound)
		}
		return away
	}})
	server.Put("/d/other", "")
	require.NoError(t, m.deleter.deleteReplica(t.Context(), lastCopyAt(server.URL+"/d/f"), soon()))
	require.Error(t, m.deleter.deleteReplica(t.Context(), lastCopyAt(server.URL+"/none/f"), soon()))
	away = true
	require.Error(t, m.deleter.deleteReplica(t.Context(), lastCopyAt(server.URL+"/d/f"), soon()))
	require.Empty(t, server.Requests(http.MethodDelete))

	local := func(name string) *deletionJob { return lastCopyAt("file://localhost" + filepath.Join(folder, name)) }
	require.NoError(t, os.Symlink("not-mounted", filepath.Join(folder, "link")))
	require.NoError(t, m.deleter.deleteReplica(t.Context(), local("d/f"), soon()))
	for _, name := range []string{"link", "link/f", "none/f"} {
		require.Error(t, m.deleter.deleteReplica(t.Context(), local(name), soon()), name)
	}
	obsolete := local("link/f")
	obsolete.Lost = false
	require.ErrorContains(t, m.deleter.deleteReplica(t.Context(), obsolete, soon()), "cannot follow")
	require.NoError(t, os.Remove(filepath.Join(folder, "link")))
	require.NoError(t, os.Remove(filepath.Join(folder, "d")))
	flat := local("f")
	flat.Path = "f"
	require.ErrorContains(t, m.deleter.deleteReplica(t.Context(), flat, soon()), "the disk may not be mounted")
}

// A storage that does not answer is left alone for a while, so that it does not keep all workers waiting.
func TestDeletionsWithoutAnswer(t *testing.T) {
	t.Parallel()
	m, _, _ := newDeleter(t)
	m.cfg.Stall = 50 * time.Millisecond
	var hangs atomic.Bool
	hangs.Store(true)
	slow := teststorage.Start(t, teststorage.Kind{Answer: func(_ http.ResponseWriter, r *http.Request) bool {
		if !hangs.Load() {
			return false
		}
		_, _ = io.Copy(io.Discard, r.Body) // else it does not notice that the client leaves
		<-r.Context().Done()
		return true
	}})
	deletion := func(lost bool) error {
		job := lastCopyAt(slow.URL + "/d/f")
		job.RSE, job.Lost = "SLOW", lost
		return m.deleter.deleteReplica(t.Context(), job, soon())
	}
	for _, lost := range []bool{false, true} {
		require.NotErrorIs(t, deletion(lost), errSilent)
		require.ErrorIs(t, deletion(lost), errSilent)
		m.deleter.silentDeletions.Store("SLOW", time.Now()) // the time is over
	}
	hangs.Store(false)
	m.cfg.Stall = time.Minute
	require.NoError(t, deletion(false))
	require.NoError(t, deletion(false))
}

// A whole copy is read once, and becomes available again as often as it is leased: the catalogue may not have heard it.
func TestWholeCopiesAreReadOnce(t *testing.T) {
	t.Parallel()
	m, _, catalogue := newDeleter(t)
	server := teststorage.Start(t, teststorage.Kind{})
	server.Put("/d/f", "content")
	for range 2 {
		require.ErrorIs(t, m.deleter.deleteReplica(t.Context(), lastCopyAt(server.URL+"/d/f"), soon()), errIntact)
	}
	require.Len(t, server.Requests(http.MethodGet), 1)
	require.Len(t, catalogue.Requests(http.MethodPut), 2)
}

// A copy may be so large that the lease ends while it is read. The next lease deletes it without reading it again.
func TestReadingLongerThanTheLease(t *testing.T) {
	t.Parallel()
	m, _, _ := newDeleter(t)
	begun, ended := make(chan struct{}, 1), make(chan struct{})
	server := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodGet || strings.Contains(r.URL.Path, "-dapple-check-") {
			return false
		}
		w.Header().Set("Content-Length", "7")
		_, _ = io.WriteString(w, "CONT")
		_ = http.NewResponseController(w).Flush()
		begun <- struct{}{}
		<-ended
		_, _ = io.WriteString(w, "ENT")
		return true
	}})
	server.Put("/d/f", "CONTENT")
	job, first := lastCopyAt(server.URL+"/d/f"), make(chan error, 1)
	var end time.Time
	for lease, reading := time.Second, false; !reading; lease *= 2 { // a busy machine needs a longer one to begin
		end = time.Now().Add(lease)
		go func() { first <- m.deleter.deleteReplica(t.Context(), job, end) }()
		select {
		case <-begun:
			reading = true
		case err := <-first:
			require.ErrorIs(t, err, errLeaseLost)
		}
	}
	require.ErrorIs(t, m.deleter.deleteReplica(t.Context(), job, soon()), errReading)
	<-time.After(time.Until(end))
	close(ended)
	require.ErrorIs(t, <-first, errLeaseLost)
	require.Empty(t, server.Requests(http.MethodDelete))
	require.NoError(t, m.deleter.deleteReplica(t.Context(), job, soon()))
	require.Len(t, server.Requests(http.MethodDelete), 1)
	require.Len(t, server.Requests(http.MethodGet), 3, "the file twice and a made-up name")
}

// A last copy stays if the storage sends wrong content for all files, or if the mover cannot find that out.
func TestLastCopyStaysIfItsStorageMayBeBroken(t *testing.T) {
	t.Parallel()
	m, folder, catalogue := newDeleter(t)
	file := filepath.Join(folder, "d", "f")
	require.NoError(t, os.WriteFile(file, []byte("CONTENT"), 0o600))
	catalogue.Put("/dumps/replicas", "no list of replicas")
	require.ErrorContains(t, m.deleter.deleteReplica(t.Context(), lastCopyAt("file://localhost"+file), soon()), "has not proven that")
	require.FileExists(t, file)
}

func TestLastCopyWithOnlyTheRightAdler32IsNeitherRevivedNorDeleted(t *testing.T) {
	t.Parallel()
	m, _, catalogue := newDeleter(t)
	server := teststorage.Start(t, teststorage.Kind{})
	server.Put("/d/f", "dmotent") // it has the Adler-32 of "content"
	job := lastCopyAt(server.URL + "/d/f")
	job.MD5 = "9a0364b9e99bb480dd25e1f0284c8555"
	require.ErrorContains(t, m.deleter.deleteReplica(t.Context(), job, soon()), "its Adler-32 is right, but its MD5 is")
	require.Empty(t, catalogue.Requests(http.MethodPut))
	require.Empty(t, server.Requests(http.MethodDelete))
}
