package mover

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

const (
	// manyStalls is the number of different files that must stall in a row at a storage that still responds,
	// before it counts as silent.
	manyStalls = 3
	// responseTimeout is the maximum time that a storage may take to show that only one file has stalled.
	responseTimeout = 15 * time.Second
)

// stalledFiles has the files that have stalled in a row, by RSE. It is safe for concurrent use.
type stalledFiles struct {
	mu    sync.Mutex
	names map[string][]string
}

// noteStall remembers whether a job has stalled, and reports whether manyStalls files have.
func (s *stalledFiles) noteStall(job *client.Job, stalled bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !stalled {
		delete(s.names, job.RSE)
		return false
	}
	if s.names == nil {
		s.names = map[string][]string{}
	}
	names, name := s.names[job.RSE], job.Scope+":"+job.Name
	if len(names) < manyStalls && !slices.Contains(names, name) {
		s.names[job.RSE] = append(names, name)
	}
	return len(s.names[job.RSE]) == manyStalls
}

// noteFileResult is silences.noteResult for work on one file. If a single file stalls and its storage still
// responds, the mover does not avoid the RSE.
func (w *worker) noteFileResult(ctx context.Context, s *silences, job *client.Job, file storage.Replica, err error) {
	stalled := errors.Is(err, errStalled)
	if many := s.stalled.noteStall(job, stalled); stalled && !many {
		asking, cancel := context.WithTimeout(ctx, min(w.cfg.Stall, responseTimeout))
		defer cancel()
		if storage.Responds(asking, file) {
			err = nil
		}
	}
	s.noteResult(ctx, job.RSE, err)
}
