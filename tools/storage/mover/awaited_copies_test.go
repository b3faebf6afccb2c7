package mover

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// bufferFiles are the files of the RSE BUF, the least recently used first. Each has ten bytes.
var bufferFiles = []string{"f0", "f1", "f2", "f3", "f4"}

func bufferContent(name string) string { return "content " + name }

// newBuffer returns a site with the RSE BUF, whose replicas no rule locks.
func newBuffer(t *testing.T) (s *site, buffer string) {
	t.Helper()
	t.Parallel()
	s = newSite(t)
	buffer = s.folder("BUF")
	for i, name := range bufferFiles {
		s.putUnlocked(s.Client, "BUF", buffer, clientName(name), bufferContent(name), time.Duration(10-i)*time.Hour)
	}
	return s, buffer
}

// putUnlocked stores and registers a replica that has been a cache for some time.
func (s *site) putUnlocked(c *client.Client, rse, folder string, file client.DIDName, content string, age time.Duration) {
	s.t.Helper()
	path := filepath.Join(folder, file.Scope, file.Name)
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, []byte(content), 0o644))

	files := []map[string]any{{
		"scope": file.Scope, "name": file.Name, "bytes": len(content), "adler32": checksumsOf(content).Adler32,
		"tombstone": time.Now().UTC().Add(-age).Format("2006-01-02T15:04:05"),
	}}
	require.NoError(s.t, c.Call(s.t.Context(), http.MethodPost, []string{"replicas"}, map[string]any{"rse": rse, "files": files}, nil))
}

// lackOneFile makes BUF lack the space of one file.
func (s *site) lackOneFile() {
	s.t.Helper()
	s.setLimit("BUF", "MaxSpaceAvailable", 50)
	s.setLimit("BUF", "MinFreeSpace", 10)
}

// siteMover returns the configuration of a mover that has one folder, and an account that is limited to one RSE.
func (s *site) siteMover(rse, folder string) Config {
	s.t.Helper()
	name := strings.ToLower(rse) + "-mover"
	cfg := s.cfg
	cfg.Client, cfg.Folders = s.account(name), []string{folder}
	require.NoError(s.t, s.SetRSEAttribute(s.t.Context(), rse, "mover_accounts", name))
	return cfg
}

func (s *site) runWith(cfg Config, times int) {
	s.t.Helper()
	for range times {
		m, err := New(cfg)
		require.NoError(s.t, err)
		require.NoError(s.t, m.Run(s.t.Context()))
	}
}

// farSite adds the RSE FAR with a copy of each file of BUF.
func (s *site) farSite() (folder string) {
	s.t.Helper()
	folder = s.folder("FAR")
	for _, name := range bufferFiles {
		s.put("FAR", folder, name, bufferContent(name))
	}
	return folder
}

// tape adds the RSE TAPE, whose server reports checksums. The counter has the reads of its files.
func (s *site) tape() (folder string, reads *atomic.Int64) {
	s.t.Helper()
	reads = new(atomic.Int64)
	folder = s.guardedFolder("TAPE", func(w http.ResponseWriter, r *http.Request) bool {
		if content, err := os.ReadFile(filepath.Join(folder, r.URL.Path)); err == nil {
			w.Header().Set("Digest", "adler32="+checksumsOf(string(content)).Adler32)
		}
		if r.Method == http.MethodGet && slices.Contains(bufferFiles, filepath.Base(r.URL.Path)) {
			reads.Add(1)
		}
		return false
	})
	s.makeTape("TAPE")
	return folder, reads
}

func (s *site) makeTape(rse string) {
	s.t.Helper()
	require.NoError(s.t, s.Call(s.t.Context(), http.MethodPut, []string{"rses", rse}, map[string]string{"rse_type": "TAPE"}, nil))
}

// archive lets a mover copy files to TAPE.
func (s *site) archive(names ...string) {
	s.t.Helper()
	for _, name := range names {
		s.want(clientName(name), "TAPE")
	}
	require.EqualValues(s.t, len(names), s.run().Copied)
}

// requireBuffer checks on the disk which files of BUF are in its trash, and which are destroyed.
func requireBuffer(t *testing.T, buffer string, trashed, destroyed []string) {
	t.Helper()
	var inTrash, gone []string
	for _, name := range bufferFiles {
		if _, err := os.Stat(filepath.Join(buffer, "data", name)); err == nil {
			continue
		}
		if found, _ := filepath.Glob(filepath.Join(buffer, ".dapple-trash", "*", "data", name)); len(found) > 0 {
			inTrash = append(inTrash, name)
		} else {
			gone = append(gone, name)
		}
	}
	require.Equal(t, trashed, inTrash, "in the trash")
	require.Equal(t, destroyed, gone, "destroyed")
}

func TestOtherSiteVerifiesTheCopyThatAPurgeAwaits(t *testing.T) {
	for _, explicit := range []bool{false, true} {
		t.Run(fmt.Sprint("attribute ", explicit), func(t *testing.T) {
			s, buffer := newBuffer(t)
			near, far := s.siteMover("BUF", buffer), s.siteMover("FAR", s.farSite())
			if explicit {
				s.keepLastCopies("BUF")
				s.keepLastCopies("FAR")
			}
			s.lackOneFile()

			s.runWith(near, 3)
			requireBuffer(t, buffer, []string{"f0"}, nil)
			require.Contains(t, s.reasons()["f0"], "once a mover of FAR has verified")

			s.runWith(far, 1)
			require.Zero(t, s.verification(clientName("f1"), "FAR").Verified, "the mover reads only the awaited copy")
			s.runWith(near, 2)
			requireBuffer(t, buffer, nil, []string{"f0"})
		})
	}
}

func TestRunningMoversOfTwoSitesFreeSpace(t *testing.T) {
	s, buffer := newBuffer(t)
	configs := []Config{s.siteMover("BUF", buffer), s.siteMover("FAR", s.farSite())}
	s.lackOneFile()

	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, len(configs))
	var movers []*Mover
	for _, cfg := range configs {
		cfg.Once, cfg.Idle = false, 100*time.Millisecond
		m, err := New(cfg)
		require.NoError(t, err)
		movers = append(movers, m)
		go func() { ended <- m.Run(ctx) }()
	}

	require.Eventually(t, func() bool { return movers[0].TrashProgress().Purged > 0 }, time.Minute, 50*time.Millisecond)
	stop()
	for range configs {
		require.NoError(t, <-ended)
	}
	requireBuffer(t, buffer, nil, []string{"f0"})
}

func TestEntryThatCannotBePurgedDoesNotStopEviction(t *testing.T) {
	for _, rotten := range []string{"BUF", "FAR"} {
		t.Run("rotten at "+rotten, func(t *testing.T) {
			s, buffer := newBuffer(t)
			folders := map[string]string{"BUF": buffer, "FAR": s.farSite()}
			near, far := s.siteMover("BUF", buffer), s.siteMover("FAR", folders["FAR"])
			rot(t, folders[rotten], "f0", "rotten  f0")
			s.lackOneFile()

			for range 4 {
				s.runWith(near, 1)
				s.runWith(far, 1)
			}
			s.runWith(near, 1)
			requireBuffer(t, buffer, []string{"f0"}, []string{"f1"})
		})
	}
}

func TestTapeCopyCountsIfItWasCheckedOnArrival(t *testing.T) {
	for _, later := range []string{"untouched", "staged", "verified"} {
		t.Run(later, func(t *testing.T) {
			s, buffer := newBuffer(t)
			_, reads := s.tape()
			s.archive(bufferFiles...)
			switch later {
			case "staged":
				s.stageFromTape("f0")
			case "verified":
				s.reportRead("TAPE", "f0", bufferContent("f0"))
			}
			reads.Store(0)
			s.lackOneFile()

			s.runWith(s.cfg, 3)
			requireBuffer(t, buffer, nil, []string{"f0"})
			require.Zero(t, reads.Load())
		})
	}
}

func TestTapeCopyWhoseOwnChecksumIsUnknownDoesNotCount(t *testing.T) {
	s, buffer := newBuffer(t)
	s.guardedFolder("TAPE", func(_ http.ResponseWriter, r *http.Request) bool {
		if r.Method == http.MethodPut && r.ContentLength == int64(len(bufferContent("f0"))) {
			_, _ = io.Copy(io.Discard, r.Body)
			r.Body = io.NopCloser(strings.NewReader("damaged f0"))
		}
		return false
	})
	s.makeTape("TAPE")
	s.archive("f0")
	s.lackOneFile()

	s.runWith(s.cfg, 3)
	requireBuffer(t, buffer, []string{"f0"}, nil)
}

// A mover of an earlier release reports the checksums of what it has sent. Only in a folder, they are those of the copy.
func TestUnconfirmedCopyCountsOnlyInAFolder(t *testing.T) {
	for _, isFolder := range []bool{true, false} {
		t.Run(fmt.Sprint("folder ", isFolder), func(t *testing.T) {
			s, buffer := newBuffer(t)
			var tape string
			if isFolder {
				tape = s.folder("TAPE")
				s.makeTape("TAPE")
			} else {
				tape, _ = s.tape()
			}
			s.archiveUnconfirmed(tape, func(name string) string { return checksumsOf(bufferContent(name)).Adler32 })
			s.lackOneFile()

			s.runWith(s.cfg, 3)
			if isFolder {
				requireBuffer(t, buffer, nil, []string{"f0"})
			} else {
				requireBuffer(t, buffer, []string{"f0"}, nil)
			}
		})
	}
}

// stageFromTape copies a file from TAPE to a scratch RSE, whose copy does not count.
func (s *site) stageFromTape(name string) {
	s.t.Helper()
	cfg := s.cfg
	cfg.Folders = []string{s.folder("SCRATCH")}
	s.makeScratch("SCRATCH")
	s.want(clientName(name), "SCRATCH")
	s.runWith(cfg, 1)
	require.Equal(s.t, "AVAILABLE", s.states(clientName(name))["SCRATCH"])
}

func TestDiskBeforeATapeEvictsOnlyItsShortfall(t *testing.T) {
	for _, copies := range []string{"registered", "source", "unchecked", "protected by the attribute"} {
		t.Run(copies, func(t *testing.T) {
			s, buffer := newBuffer(t)
			tape, reads := s.tape()
			switch copies {
			case "protected by the attribute":
				s.keepLastCopies("BUF")
				s.keepLastCopies("TAPE")
				s.archive(bufferFiles...)
			case "unchecked":
				s.archiveUnconfirmed(tape, func(string) string { return "" })
			default:
				for _, name := range bufferFiles {
					s.put("TAPE", tape, name, bufferContent(name))
				}
			}
			if copies == "source" {
				s.stageFromTape("f0")
			}
			reads.Store(0)
			s.lackOneFile()

			s.runWith(s.cfg, 3)
			requireBuffer(t, buffer, []string{"f0"}, nil)
			require.Zero(t, reads.Load())
			require.Contains(t, s.reasons()["f0"], "run dapple verify --rses TAPE data:f0")

			s.reportRead("TAPE", "f0", bufferContent("f0"))
			s.runWith(s.cfg, 2)
			requireBuffer(t, buffer, nil, []string{"f0"})
		})
	}
}

// archiveUnconfirmed copies the files of BUF to TAPE, as a program does that asks the storage for no checksum.
func (s *site) archiveUnconfirmed(tape string, reportedAdler32 func(name string) string) {
	s.t.Helper()
	for _, name := range bufferFiles {
		s.want(clientName(name), "TAPE")
		store(s.t, tape, name, bufferContent(name), time.Now())
	}

	jobs, err := s.LeaseCopies(s.t.Context(), client.Lease{Limit: 10, Seconds: 60})
	require.NoError(s.t, err)
	require.Len(s.t, jobs, len(bufferFiles))
	for _, job := range jobs {
		report := client.JobReport{Job: job.Job, Outcome: client.JobDone, Source: "BUF", Adler32: reportedAdler32(job.Name)}
		require.NoError(s.t, s.ReportCopies(s.t.Context(), []client.JobReport{report}))
	}
}

func TestUnverifiedTapeCopyDelaysNoOtherEviction(t *testing.T) {
	s, buffer := newBuffer(t)
	tape, _ := s.tape()
	for _, name := range bufferFiles[:2] {
		s.put("TAPE", tape, name, bufferContent(name))
	}
	s.archive(bufferFiles[2:]...)
	s.lackOneFile()

	s.runWith(s.cfg, 4)
	requireBuffer(t, buffer, []string{"f0"}, []string{"f2"})
}
