package mover

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Files go from a folder over a WebDAV server into another folder, and away again when their rules end.
func TestCopiesAndDeletes(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	for name, start := range map[string]func(*testing.T, string) string{"in process": startWebDAV, "apache": apache} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			one, two, web := s.folder("ONE"), s.folder("TWO"), t.TempDir()
			s.addRSE("WEB", start(t, web))
			contents := map[string]string{"a": "first", "deep/down/b_c-20.root": strings.Repeat("second", 1<<18), "empty": ""}
			var rules []string
			for file, content := range contents {
				rules = append(rules, s.want(s.put("ONE", one, file, content), "WEB"))
			}
			done := s.run()
			require.EqualValues(t, 3, done.Copied)
			for file, content := range contents {
				got, err := os.ReadFile(filepath.Join(web, "data", file))
				require.NoError(t, err)
				require.Equal(t, content, string(got))
			}
			for _, id := range rules {
				state, _ := s.state(id)
				require.Equal(t, "OK", state)
			}

			require.NoError(t, os.RemoveAll(filepath.Join(one, "data"))) // so that the copy has to come from the server
			for file := range contents {
				s.want(clientName(file), "TWO")
			}
			require.EqualValues(t, 3, s.run().Copied)
			got, err := os.ReadFile(filepath.Join(two, "data", "a"))
			require.NoError(t, err)
			require.Equal(t, "first", string(got))

			moved := map[string]uint64{}
			for m, err := range s.ReportMoved(t.Context(), 2) {
				require.NoError(t, err)
				moved[*m.Source+" to "+*m.Destination] += m.Files
			}
			require.Equal(t, map[string]uint64{"ONE to WEB": 3, "WEB to TWO": 3}, moved, "the source that a copy came from")

			for _, id := range rules {
				s.end(id)
			}
			require.EqualValues(t, 3, s.run().Deleted)
			for file := range contents {
				require.NoFileExists(t, filepath.Join(web, "data", file))
			}
		})
	}
}

// A source that does not have what the catalogue says is passed over and declared bad, and the copy has the right content.
func TestDamagedSources(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two, three := s.folder("ONE"), s.folder("TWO"), s.folder("THREE")
	for name, damaged := range map[string]string{"same": "CONTENT", "long": "content and more", "short": "cont"} {
		file := s.put("ONE", one, name, "content")
		s.put("TWO", two, name, "content")
		rot(t, one, name, damaged)
		s.want(file, "THREE")
		done := s.run()
		require.Equal(t, []int64{1, 1}, []int64{done.Copied, done.Damaged}, damaged)
		got, err := os.ReadFile(filepath.Join(three, "data", name))
		require.NoError(t, err)
		require.Equal(t, "content", string(got))
	}

	file := s.put("ONE", one, "f", "content")
	rot(t, one, "f", "cont")
	id := s.want(file, "THREE")
	done := s.run()
	require.Equal(t, []int64{1, 4}, []int64{done.Failed, done.Bytes})
	require.NoFileExists(t, filepath.Join(three, "data", "f"))
	parts, err := filepath.Glob(filepath.Join(three, "data", ".dapple-*"))
	require.NoError(t, err)
	require.Empty(t, parts, "nothing is left of it")
	state, _ := s.state(id)
	require.Equal(t, "REPLICATING", state, "it is tried again")
}

// The same over HTTP: the server has no part of a damaged file afterwards.
func TestDamagedSourceIsNotUploaded(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, web := s.folder("ONE"), t.TempDir()
	s.addRSE("WEB", startWebDAV(t, web))
	file := s.put("ONE", one, "f", strings.Repeat("content", 1<<16))
	require.NoError(t, os.WriteFile(filepath.Join(one, "data", "f"), []byte(strings.Repeat("CONTENT", 1<<16)), 0o644))
	s.want(file, "WEB")
	require.EqualValues(t, 1, s.run().Failed)
	require.NoFileExists(t, filepath.Join(web, "data", "f"))
	request := s.failure(file, "WEB")
	require.Contains(t, request, "the source is damaged")
	for r, err := range s.ReportTransfers(t.Context(), "") {
		require.NoError(t, err)
		require.Equal(t, "WEB", r.RSE)
		require.Equal(t, map[string]uint64{client.CauseDamaged: 1}, r.Failures)
	}
}

// A mover touches nothing outside its folders, even if PFNs or links lead there.
func TestStaysInItsFolders(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	outside := t.TempDir()
	s.addRSE("OUT", "file://localhost"+outside)
	s.addRSE("LINK", "file://localhost"+one+"/link")
	require.NoError(t, os.Symlink(outside, filepath.Join(one, "link")))
	file := s.put("ONE", one, "f", "content")
	s.want(file, "OUT")
	s.want(file, "LINK")
	require.EqualValues(t, 1, s.run().Failed, "the link leads outside")
	require.Contains(t, s.obstacle(file, "OUT"), "none has the folder "+outside)
	require.NoDirExists(t, filepath.Join(outside, "data"))
}

func TestNoWay(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.addRSE("GRID", "root://grid.example:1094/x/")
	file := s.put("ONE", one, "f", "content")
	s.want(file, "GRID")
	require.Zero(t, s.run())
	require.Equal(t, "no mover can copy from ONE to GRID: none speaks root", s.obstacle(file, "GRID"))
}

// A mover that is stopped gives its jobs back, and the next one has them at once.
func TestStoppedMoverGivesJobsBack(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.folder("TWO")
	s.addRSE("SLOW", startHanging(t))
	file := s.put("ONE", one, "f", "content")
	s.want(file, "SLOW")
	m, err := New(s.cfg)
	require.NoError(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- m.Run(ctx) }()
	require.Eventually(t, func() bool { return m.Progress().Bytes > 0 }, time.Minute, 5*time.Millisecond)
	none, err := s.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 60})
	require.NoError(t, err)
	require.Empty(t, none)
	stop()
	require.NoError(t, <-ended)
	jobs, err := s.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 60})
	require.NoError(t, err)
	require.Len(t, jobs, 1)
	require.Zero(t, jobs[0].Attempts)
}

// On a busy machine, a short Stall also passes for work that does not hang. So the markers keep the long one, and the
// source is a server: a late job in a folder would count as one on a hanging disk.
func TestStalledCopyFails(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := t.TempDir()
	s.addRSE("ONE", startWebDAV(t, one))
	s.addRSE("SLOW", startHanging(t))
	file := s.put("ONE", one, "f", "content")
	s.want(file, "SLOW")

	s.cfg.NoThirdParty = true
	m, err := New(s.cfg)
	require.NoError(t, err)
	m.markers = newWorker(m.cfg, m.replicas).markers
	m.cfg.Stall = 50 * time.Millisecond

	require.NoError(t, m.Run(t.Context()))
	require.EqualValues(t, 1, m.Progress().Failed)
	require.Contains(t, s.failure(file, "SLOW"), "no progress for 50ms")
}

// An upload from a folder ends when Stall has passed, and the folder's disk is not blamed.
func TestStalledUploadBlamesNoDisk(t *testing.T) {
	t.Parallel()
	m, folder, _ := newDeleter(t)
	job := copyOf("http://127.0.0.1:1/d/f", "file://localhost"+filepath.Join(folder, "d", "f"))
	from, err := m.replicas.Find(job.Sources[0].PFNs)
	require.NoError(t, err)
	to, err := m.replicas.Find(job.PFNs)
	require.NoError(t, err)

	synctest.Test(t, func(t *testing.T) {
		upload := func(ctx context.Context, _ storage.Content) error {
			<-ctx.Done()
			time.Sleep(DefaultStall / 2) // the mover asks meanwhile whether the disk hangs
			return ctx.Err()
		}

		began := time.Now()
		require.EqualError(t, m.copier.writeFile(t.Context(), from, to, upload, job), "no progress for 2m0s")
		require.Equal(t, DefaultStall+DefaultStall/2, time.Since(began))
	})
}

// A mover gives up a copy if another mover holds the lease by now.
func TestLostLeaseEndsTheCopy(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.addRSE("SLOW", startHanging(t))
	file := s.put("ONE", one, "f", "content")
	id := s.want(file, "SLOW")
	s.cfg.Lease = 3 * time.Second // renewed every second
	m, err := New(s.cfg)
	require.NoError(t, err)
	ended := make(chan error, 1)
	go func() { ended <- m.Run(t.Context()) }()
	require.Eventually(t, func() bool { return m.Progress().Bytes > 0 }, time.Minute, 5*time.Millisecond)
	s.end(id) // the copy is no longer needed
	require.NoError(t, <-ended)
	require.Zero(t, m.Progress().Failed)
}

func TestWrongConfigurations(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for _, change := range []func(*Config){
		func(c *Config) { c.Client = nil },
		func(c *Config) { c.Copy, c.Delete = false, false },
	} {
		cfg := s.cfg
		change(&cfg)
		_, err := New(cfg)
		require.ErrorIs(t, err, ErrConfig)
	}
	s.cfg.RSEExpression = "NOWHERE"
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.ErrorContains(t, m.Run(t.Context()), "RSE Expression resulted in an empty set")
}
