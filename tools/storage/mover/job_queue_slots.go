package mover

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"
)

// slotTime is the time without progress after which a job gives up its slot, so that another job can start.
// Otherwise a storage that does not respond would block the jobs of all others. The time is long enough for one
// chunk of storage.Copy on a slow network.
const slotTime = 30 * time.Second

// slot is one of the Config.Parallel permits to run a job. The mutex of the queue protects its fields.
type slot struct {
	queue     *queue
	rse       string
	lending   *time.Timer // frees the permit for another job once this job has made no progress for slotTime
	lent, end bool
}

type slotKey struct{}

// takeSlot returns the slot (the permit to run one job) for a job at an RSE, and a context that carries the slot,
// so that the job can report progress. The caller must already have reserved capacity in queue.slots.
func (q *queue) takeSlot(ctx context.Context, rse string) (context.Context, *slot) {
	s := &slot{queue: q, rse: rse}
	s.lending = time.AfterFunc(q.slotTime, s.lendSlot)
	return context.WithValue(ctx, slotKey{}, s), s
}

// noteProgress records that the job that runs under ctx has made progress. It restarts the timer after which a
// stalled job gives up its slot (its permit to run) to another job.
func noteProgress(ctx context.Context) {
	if s, found := ctx.Value(slotKey{}).(*slot); found {
		s.lending.Reset(s.queue.slotTime)
	}
}

// lendSlot releases the slot of a stalled job, so that another job can start. The stalled job keeps running.
func (s *slot) lendSlot() {
	s.queue.mu.Lock()
	defer s.queue.mu.Unlock()
	if s.lent || s.end {
		return
	}
	s.lent = true
	s.queue.waiting[s.rse]++
	if s.queue.waiting[s.rse] == s.queue.cfg.Parallel {
		s.queue.cfg.Logger.Warn("jobs make no progress; the mover begins no others there until one has ended", "rse", s.rse, "jobs", s.queue.cfg.Parallel)
	}
	<-s.queue.slots
}

// freeSlot releases the slot when its job has ended.
func (s *slot) freeSlot() {
	s.lending.Stop()
	s.queue.mu.Lock()
	defer s.queue.mu.Unlock()
	s.end = true
	if !s.lent {
		<-s.queue.slots
	} else if s.queue.waiting[s.rse]--; s.queue.waiting[s.rse] == 0 {
		delete(s.queue.waiting, s.rse)
	}
}

// crowdedRSEs returns the RSEs at which Config.Parallel jobs are stalled and have given up their slots. No further
// jobs start at these RSEs.
func (q *queue) crowdedRSEs() []string {
	q.mu.Lock()
	defer q.mu.Unlock()
	var all []string
	for rse, jobs := range q.waiting {
		if jobs >= q.cfg.Parallel {
			all = append(all, rse)
		}
	}
	slices.Sort(all)
	return all
}

// excludeRSEs returns an RSE expression that selects the RSEs of expression without the named ones.
func excludeRSEs(expression string, rses []string) string {
	if len(rses) == 0 {
		return expression
	}
	expression = cmp.Or(expression, "*")
	// Write rse=NAME, because a bare name would also match RSEs that have an attribute of that name.
	return "(" + expression + `)\(rse=` + strings.Join(rses, "|rse=") + ")"
}
