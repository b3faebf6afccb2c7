package mover

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"time"
	"uuid"

	"github.com/dapple-catalogue/dapple/client"
)

// newLeaseRequest returns a request for up to limit jobs at the mover's RSEs, without those in except.
func (w *worker) newLeaseRequest(ctx context.Context, limit int, except []string) client.Lease {
	return client.Lease{
		RSEExpression: excludeRSEs(w.cfg.RSEExpression, except), Limit: limit, Seconds: int(w.cfg.Lease.Seconds()), Greedy: w.cfg.Greedy, Mover: w.describeAbilities(ctx),
	}
}

// longestLease is the longest lease that the catalogue gives.
const longestLease = 24 * time.Hour

// fixedLease returns the duration for which the mover leases jobs that delete files or work on the trash. These
// leases cannot be renewed.
func (del *deleter) fixedLease() time.Duration {
	return del.cfg.Lease + time.Duration(del.extraLease.Load())
}

// adjustLease sets the duration of the mover's future leases for deletion and trash jobs, which cannot be renewed.
// size, end and err are the file size, lease expiry and result of a finished job; err is returned unchanged. If the
// job has failed after its lease expired, future leases become long enough to move a file of that size by copying
// it. They return to their normal duration once a job with a file that large succeeds.
func (del *deleter) adjustLease(size uint64, end time.Time, err error) error {
	seconds := min(movePasses*(size/slowestMove), uint64(max(longestLease-del.cfg.Lease, 0)/time.Second))
	need, extra := int64(seconds)*int64(time.Second), del.extraLease.Load()
	if err == nil && need >= extra {
		del.extraLease.CompareAndSwap(extra, 0)
	} else if err != nil && need > extra && !time.Now().Before(end) {
		del.extraLease.CompareAndSwap(extra, need)
	}
	return err
}

// askForJobs leases jobs of a kind, "transfers" or "deletions". If a lease is granted but the response is lost, no
// mover gets its jobs until the lease ends. So askForJobs retries with the same idempotency key, for up to a third
// of the lease's duration.
func (w *worker) askForJobs(ctx context.Context, kind string, lease client.Lease, into any) error {
	repeating, cancel := context.WithTimeout(ctx, w.cfg.Lease/3)
	defer cancel()
	same, path := w.cfg.Client.WithKey(uuid.NewV4().String()), []string{kind, "lease"}
	err := same.Call(ctx, http.MethodPost, path, lease, into)
	for err != nil && !isFinalRefusal(err) && !w.cfg.Once && repeating.Err() == nil {
		w.cfg.Logger.Warn(noJobs, "error", err)
		if sleep(repeating, w.cfg.Idle) {
			err = same.Call(repeating, http.MethodPost, path, lease, into)
		}
	}
	return err
}

// noJobs is the log message for a failed request for jobs.
const noJobs = "no jobs from the catalogue; the mover keeps asking"

// renewLeases renews the leases of all jobs, and ends jobs whose lease is lost.
func (q *queue) renewLeases(ctx context.Context) {
	ticks := time.NewTicker(q.cfg.Lease / 3)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
		}
		q.mu.Lock()
		jobs := slices.Collect(maps.Keys(q.held))
		q.mu.Unlock()
		if len(jobs) == 0 {
			continue
		}
		kept, err := q.renew(ctx, jobs, q.cfg.Lease)
		if err != nil {
			q.cfg.Logger.Warn("leases are not renewed", "error", err)
			continue
		}
		q.cancelLostJobs(jobs, kept)
	}
}

// cancelLostJobs cancels each of jobs that is not in kept, the jobs whose leases the catalogue has renewed.
func (q *queue) cancelLostJobs(jobs, kept []client.Job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, job := range jobs {
		if cancel, held := q.held[job]; held && !slices.Contains(kept, job) {
			cancel(errLeaseLost)
			delete(q.held, job)
		}
	}
}
