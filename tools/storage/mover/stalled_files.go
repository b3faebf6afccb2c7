package mover

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// manyStalls is the number of different files that must stall in a row before the mover avoids a storage that
	// still responds to other requests.
	manyStalls = 3
	// responseTimeout is the time limit of the request that tests whether a storage still responds after one file
	// has stalled.
	responseTimeout = 15 * time.Second
)

// stalledFiles lists, per RSE, the files of consecutive jobs that stopped making progress. It is safe for
// concurrent use.
type stalledFiles struct {
	mu    sync.Mutex
	names map[string][]string
}

// noteStall records whether a job has stalled, and reports whether manyStalls different files have now stalled in
// a row at its RSE.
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

// noteFileResult records the result of a job on one file in s, which tracks the RSEs that time out so that the
// mover can avoid them for a while. A stalled file is not held against its RSE if the storage still responds to
// another request, unless several files have stalled there in a row.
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
