package mover

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A mover with Once ends only when the catalogue has nothing for it: not while it searches, and not
// because the first jobs are for other movers.
func TestOnceDoesAllThereIs(t *testing.T) {
	t.Parallel()
	others, own := make([]task, 500), make([]task, 3)
	for i := range others {
		others[i].job.Lease = uint64(i + 1)
	}
	var done, searches atomic.Int64
	for i := range own {
		own[i] = task{job: client.Job{Name: "own", Lease: uint64(i + 1)}, do: func(context.Context) (string, error) {
			done.Add(1)
			return "", nil
		}}
	}
	lease := func(_ context.Context, limit int, _ []string) ([]task, bool, error) {
		if searches.Add(1) <= 2 {
			return nil, true, nil
		}
		all := slices.Concat(others, own)
		if done.Load() > 0 {
			all = others
		}
		return all[:min(limit, len(all))], false, nil
	}
	report := func(context.Context, []client.JobReport) error { return nil }
	m := newWorker(Config{Once: true, Parallel: 2, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, nil)
	require.NoError(t, m.newQueue(lease, nil, report).run(t.Context()))
	require.EqualValues(t, len(own), done.Load())
}

// A limit may give a mover more jobs only when it has reported some.
func TestOnceWaitsForItsOwnJobs(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	waiting, running, done := 20, 0, 0
	lease := func(context.Context, int, []string) (leased []task, _ bool, _ error) {
		mu.Lock()
		defer mu.Unlock()
		for ; running < 5 && waiting > 0; running++ {
			leased = append(leased, task{job: client.Job{Lease: uint64(waiting)}, do: func(context.Context) (string, error) { return "", nil }})
			waiting--
		}
		return leased, false, nil
	}
	report := func(_ context.Context, reports []client.JobReport) error {
		mu.Lock()
		defer mu.Unlock()
		running -= len(reports)
		done += len(reports)
		return nil
	}
	m := newWorker(Config{Once: true, Parallel: 8, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, nil)
	require.NoError(t, m.newQueue(lease, nil, report).run(t.Context()))
	require.Equal(t, 20, done)
}

// A mover that is stopped while the catalogue leases jobs to it gives them back.
func TestStopDuringALease(t *testing.T) {
	t.Parallel()
	ctx, stop := context.WithCancel(t.Context())
	job := client.Job{Name: "f", Lease: 1}
	lease := func(ctx context.Context, _ int, _ []string) ([]task, bool, error) {
		stop()
		if ctx.Err() != nil {
			return nil, false, ctx.Err()
		}
		return []task{{job: job, do: func(context.Context) (string, error) { return "", nil }}}, false, nil
	}
	var reported []client.JobReport
	report := func(_ context.Context, reports []client.JobReport) error {
		reported = append(reported, reports...)
		return nil
	}
	m := newWorker(Config{Parallel: 1, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, nil)
	require.NoError(t, m.newQueue(lease, nil, report).run(ctx))
	require.Equal(t, []client.JobReport{{Job: job, Outcome: client.JobReturned}}, reported)
}

// While a limit is reached, idle movers ask less and less often.
func TestPauseGrows(t *testing.T) {
	t.Parallel()
	q := &queue{cfg: &Config{Idle: 10 * time.Second}}
	for searches, want := range map[int]time.Duration{1: time.Second, 5: 5 * time.Second, 100: 10 * time.Second} {
		require.Equal(t, want, q.nextPause(searches, true, false))
	}
	require.Equal(t, q.cfg.Idle, q.nextPause(1, false, false))
}

// Jobs at a storage that does not answer do not keep those elsewhere from running, and are done
// when it answers.
func TestSilentStorageKeepsNoOthersWaiting(t *testing.T) {
	t.Parallel()
	answers := make(chan struct{})
	var silent, good atomic.Int64
	first := make([]task, 7)
	for i := range first {
		first[i] = task{job: client.Job{Name: fmt.Sprint(i), RSE: "SILENT"}, do: func(context.Context) (string, error) {
			<-answers
			silent.Add(1)
			return "", nil
		}}
	}
	other := []task{{job: client.Job{Name: "f", RSE: "GOOD"}, do: func(context.Context) (string, error) {
		good.Add(1)
		close(answers)
		return "", nil
	}}}
	lease := func(_ context.Context, _ int, except []string) (leased []task, _ bool, _ error) {
		if slices.Contains(except, "SILENT") {
			leased, other = other, nil
		} else {
			leased, first = first, nil
		}
		return leased, false, nil
	}
	report := func(context.Context, []client.JobReport) error { return nil }
	m := newWorker(Config{Once: true, Parallel: 2, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, nil)
	q := m.newQueue(lease, nil, report)
	q.slotTime = time.Millisecond
	require.NoError(t, q.run(t.Context()))
	require.Equal(t, []int64{7, 1}, []int64{silent.Load(), good.Load()})
}

func TestWithout(t *testing.T) {
	t.Parallel()
	require.Equal(t, "a=1", excludeRSEs("a=1", nil))
	require.Equal(t, `(*)\(rse=X)`, excludeRSEs("", []string{"X"}))
	require.Equal(t, `(a=1|b=2)\(rse=X|rse=Y)`, excludeRSEs("a=1|b=2", []string{"X", "Y"}))
}
