package mover

import (
	"bytes"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// Two RSEs may have the same files: a copy would truncate what it reads, and a deletion at one would take both.
func TestCopyOntoItself(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	s, content := newSite(t), strings.Repeat("content", 5<<20)
	for kind, address := range map[string]func(folder string) string{
		"web":    func(folder string) string { return startWebDAV(t, folder) },
		"ports":  func(folder string) string { return startWebDAV(t, folder) },
		"folder": func(folder string) string { return "file://localhost" + folder },
		"served": func(folder string) string { return "file://localhost" + folder },
	} {
		folder := t.TempDir()
		s.cfg.Folders = append(s.cfg.Folders, folder)
		one, two := strings.ToUpper(kind)+"-ONE", strings.ToUpper(kind)+"-TWO"
		at := address(folder)
		s.addRSE(one, at)
		if kind == "ports" || kind == "served" { // the same storage by another address
			at = startWebDAV(t, folder)
		}
		s.addRSE(two, at)
		file := s.put(one, folder, kind, content)
		s.want(file, two)
		done := s.run()
		require.EqualValues(t, 1, done.Failed)
		require.Zero(t, done.Copied)
		require.Contains(t, s.failure(file, two), "not be a second copy")
		got, err := os.ReadFile(filepath.Join(folder, "data", kind))
		require.NoError(t, err)
		require.True(t, content == string(got))
	}
}

// A file that an earlier attempt has left at another storage is replaced.
func TestCopyOverAnother(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	from, to := teststorage.Start(t, teststorage.Apache()), teststorage.Start(t, teststorage.Apache())
	s.addRSE("FROM", from.URL+"/")
	s.addRSE("TO", to.URL+"/")
	from.Put("/data/f", "content")
	to.Put("/data/f", "con")
	s.want(s.put("FROM", t.TempDir(), "f", "content"), "TO")
	require.EqualValues(t, 1, s.run().Copied)
	got, _ := to.Get("/data/f")
	require.Equal(t, "content", got)
	require.Equal(t, []string{"/" + s.trash()[0].TrashPath, "/.dapple-trash/marker", "/data/f"}, to.Files())
}

// A mover that could not renew its leases does not write over the copy of another one.
func TestCopyAfterTheLease(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	to := teststorage.Start(t, teststorage.Apache())
	s.addRSE("TO", to.URL+"/")
	s.want(s.put("ONE", s.folder("ONE"), "f", "content"), "TO")
	jobs, err := s.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 60})
	require.NoError(t, err)
	require.Len(t, jobs, 1)
	m, err := New(s.cfg)
	require.NoError(t, err)
	old := time.Now().Add(-time.Hour)
	_, err = m.copier.makeCopy(t.Context(), &copyJob{CopyJob: jobs[0], leased: old})
	require.NoError(t, err, "the lease is still this mover's")
	require.NoError(t, s.ReportCopies(t.Context(), []client.JobReport{{Job: jobs[0].Job, Outcome: client.JobDone, Source: "ONE"}}))
	to.Put("/data/f", "cont") // the other mover is still writing
	_, err = m.copier.makeCopy(t.Context(), &copyJob{CopyJob: jobs[0], leased: old})
	require.ErrorIs(t, err, errLeaseLost)
	require.Len(t, to.Requests(http.MethodPut), 1)
}

// The next source has to wait until a DELETE that got no answer cannot hit its copy.
func TestUnansweredDeletionEndsTheCopy(t *testing.T) {
	t.Parallel()
	broken, silent, inPlace := teststorage.Silence(http.MethodPut), teststorage.Silence(http.MethodDelete), teststorage.Status(405, "MOVE")
	to := teststorage.Start(t, teststorage.Kind{Answer: func(w http.ResponseWriter, r *http.Request) bool {
		return inPlace(w, r) || r.URL.Path == "/data/f" && (broken(w, r) || silent(w, r))
	}})
	to.Put("/data/f", "con")
	s := newSite(t)
	s.put("ONE", s.folder("ONE"), "f", "content")
	file := s.put("TWO", s.folder("TWO"), "f", "content")
	s.addRSE("TO", to.URL+"/")
	s.want(file, "TO")
	require.EqualValues(t, 1, s.run().Failed)
	deletions := to.Requests(http.MethodDelete)
	require.Len(t, slices.DeleteFunc(deletions, func(r string) bool { return r != "DELETE /data/f" }), 1)
}

// Storages copy directly if they can, by pull, then by push. Else the file goes through the mover.
func TestWays(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	copies := func(c teststorage.Copies) teststorage.Kind {
		kind := teststorage.StoRM()
		kind.Copies = c
		return kind
	}
	ended := make(chan struct{})
	for name, c := range map[string]struct {
		from, to teststorage.Kind
		off      bool
		way      string
	}{
		"pull":       {copies(teststorage.Copies{Push: true}), copies(teststorage.Copies{Pull: true}), false, "way=pull"},
		"push":       {copies(teststorage.Copies{Push: true}), teststorage.Apache(), false, "way=push"},
		"mover":      {teststorage.Apache(), teststorage.Apache(), false, "copied through this mover"},
		"off":        {copies(teststorage.Copies{Push: true}), copies(teststorage.Copies{Pull: true}), true, "copied through this mover"},
		"pull hangs": {copies(teststorage.Copies{Push: true}), copies(teststorage.Copies{Pull: true, Wait: ended}), false, "way=push"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			from, to := teststorage.Start(t, c.from), teststorage.Start(t, c.to)
			if c.to.Copies.Wait != nil {
				s.cfg.Stall = 3 * time.Second
				t.Cleanup(func() { close(ended) }) // before the server closes, which waits for it
			}
			s.addRSE("FROM", from.URL+"/")
			s.addRSE("TO", to.URL+"/")
			file := s.put("FROM", t.TempDir(), "f", "content")
			from.Put("/data/f", "content")
			id := s.want(file, "TO")
			var log bytes.Buffer
			s.cfg.NoThirdParty = c.off
			s.cfg.Logger = slog.New(slog.NewTextHandler(io.MultiWriter(&log, t.Output()), &slog.HandlerOptions{Level: slog.LevelDebug}))
			done := s.run()
			require.EqualValues(t, 1, done.Copied)
			require.Equal(t, strings.HasPrefix(c.way, "way="), done.Direct == 1)
			require.Contains(t, log.String(), c.way)
			got, _ := to.Get("/data/f")
			require.Equal(t, "content", got)
			state, _ := s.state(id)
			require.Equal(t, "OK", state)
		})
	}
}
