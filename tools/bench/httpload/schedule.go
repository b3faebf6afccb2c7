package httpload

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// schedule assigns start times to the requests of all clients.
type schedule struct {
	start, measured, end time.Time
	rate                 float64 // requests per second, or 0 if each client sends as soon as it has its last response
	limit                int64   // number of requests, 0 for no limit
	lateness             time.Duration
	// taken counts the scheduled requests that clients have claimed. missed counts the requests after the
	// warm-up for which no client was free in time.
	taken, missed atomic.Int64
}

func newSchedule(now time.Time, l Load) *schedule {
	return &schedule{
		start: now, measured: now.Add(l.Warmup), end: now.Add(l.Warmup + l.Duration), rate: l.Rate, limit: l.Requests, lateness: l.Lateness,
	}
}

// awaitStart waits until the next request is due, and returns its scheduled start. Latency counts from that
// time, so that a slow server cannot hide its backlog. It returns false when the run is over.
func (s *schedule) awaitStart(ctx context.Context) (time.Time, bool) {
	for {
		at, ok := s.takeStart(ctx)
		if !ok || s.lateness == 0 || time.Since(at) <= s.lateness {
			return at, ok
		}
		if !at.Before(s.measured) {
			s.missed.Add(1)
		}
	}
}

// takeStart claims the next start time in the schedule and waits for it. It returns false when the run is over.
func (s *schedule) takeStart(ctx context.Context) (time.Time, bool) {
	k := s.taken.Add(1) - 1
	now := time.Now()
	at := now
	if s.rate > 0 {
		at = s.start.Add(time.Duration(float64(k) / s.rate * float64(time.Second)))
	}
	if (s.limit > 0 && k >= s.limit) || !at.Before(s.end) || !now.Before(s.end) {
		s.taken.Add(-1)
		return at, false
	}
	return at, timing.Sleep(ctx, at.Sub(now)) == nil
}

// countUnsent returns how many requests the load test scheduled after its warm-up but never sent. It returns 0 if
// the test has no fixed request rate.
func (s *schedule) countUnsent() int64 {
	if s.rate == 0 {
		return 0
	}
	return max(s.startsBefore(s.end)-max(s.taken.Load(), s.startsBefore(s.measured)), 0) + s.missed.Load()
}

// startsBefore returns the number of requests that are scheduled to start before a time.
func (s *schedule) startsBefore(before time.Time) int64 {
	starts := int64(math.Ceil(before.Sub(s.start).Seconds() * s.rate))
	if s.limit > 0 {
		starts = min(starts, s.limit)
	}
	return starts
}

// stageProgress returns the completed fraction of the current stage, and whether that stage is the warm-up.
func (s *schedule) stageProgress(now time.Time) (part float64, warmup bool) {
	if now.Before(s.measured) {
		return float64(now.Sub(s.start)) / float64(s.measured.Sub(s.start)), true
	}
	part = float64(now.Sub(s.measured)) / float64(s.end.Sub(s.measured))
	if s.limit > 0 {
		part = max(part, float64(s.taken.Load())/float64(s.limit))
	}
	return min(part, 1), false
}

// reportProgress calls progress periodically until ctx ends.
func (s *schedule) reportProgress(ctx context.Context, progress func(stage string, part float64)) {
	timing.Repeat(ctx, progressInterval, func() {
		part, warmup := s.stageProgress(time.Now())
		stage := "run"
		if warmup {
			stage = "warm-up"
		}
		progress(stage, part)
	})
}
