package mover

import (
	"context"
	"slices"
	"strings"
	"time"
)

// slotTime is the time without progress after which another job starts alongside a job. A storage that does
// not answer would keep all others waiting. It is enough for a piece of storage.Copy on a slow network.
const slotTime = 30 * time.Second

// slot is the place of a job among the Config.Parallel that run at a time. Its fields belong to the
// mutex of the queue.
type slot struct {
	queue     *queue
	rse       string
	lending   *time.Timer // lends the slot when the job makes no progress
	lent, end bool
}

type slotKey struct{}

// takeSlot returns a context with a slot. The queue has one free.
func (q *queue) takeSlot(ctx context.Context, rse string) (context.Context, *slot) {
	s := &slot{queue: q, rse: rse}
	s.lending = time.AfterFunc(q.slotTime, s.lend)
	return context.WithValue(ctx, slotKey{}, s), s
}

// noteProgress keeps the slot of the job that a context belongs to.
func noteProgress(ctx context.Context) {
	if s, found := ctx.Value(slotKey{}).(*slot); found {
		s.lending.Reset(s.queue.slotTime)
	}
}

// lend lets another job run while this one waits.
func (s *slot) lend() {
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

// free ends the use of the slot.
func (s *slot) free() {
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

// crowded returns the RSEs where Config.Parallel jobs have lent their slots. No others begin there.
func (q *queue) crowded() []string {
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

// without returns an expression for the RSEs of another one except some.
func without(expression string, rses []string) string {
	if len(rses) == 0 {
		return expression
	}
	if expression == "" {
		expression = "*"
	}
	return "(" + expression + `)\(rse=` + strings.Join(rses, "|rse=") + ")" // the name alone would also exclude RSEs with an attribute of that name
}
