package mover

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// task is a job that the mover has leased from the catalogue, with the function do that runs it. If the job copies
// a file, do returns the RSE from which it read. do is nil if this mover cannot run the job.
type task struct {
	job client.Job
	do  func(ctx context.Context) (source string, err error)
	// done, if set, adds details to the report that the catalogue gets about a job that has succeeded.
	done func(report *client.JobReport)
}

// errLeaseLost ends a job whose lease was lost.
var errLeaseLost = errors.New("the lease has expired")

// leaseJobs leases up to limit jobs from the catalogue, none at the RSEs in except. more is set if the catalogue
// has not yet examined all pending work, so another request may find more jobs.
type leaseJobs func(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error)

// queue leases, runs and reports a mover's jobs of one kind, such as copies or deletions, Config.Parallel at a
// time.
type queue struct {
	lease leaseJobs
	// renew extends the leases of jobs. It is nil for a queue that does not renew its leases.
	renew  func(ctx context.Context, jobs []client.Job, last time.Duration) ([]client.Job, error)
	report func(ctx context.Context, reports []client.JobReport) error
	// avoided returns the RSEs at which the queue leases no jobs for now.
	avoided func() []string
	cfg     *Config
	failed  func()

	workers sync.WaitGroup
	reports chan client.JobReport
	// slots is a semaphore with one element per running job. A job that makes no progress releases its element, so
	// that another job can start.
	slots chan struct{}
	// reported receives a signal after jobs have been reported to the catalogue.
	reported chan struct{}
	slotTime time.Duration
	// later holds leased jobs that are postponed, because too many jobs are stalled at their RSE.
	later []task

	mu      sync.Mutex
	held    map[client.Job]context.CancelCauseFunc
	running map[client.Job]bool // jobs of this mover that are not reported yet
	waiting map[string]int      // by RSE, the number of stalled jobs that no longer count towards Config.Parallel
}

func (w *worker) newQueue(
	lease leaseJobs,
	renew func(context.Context, []client.Job, time.Duration) ([]client.Job, error),
	report func(context.Context, []client.JobReport) error,
) *queue {
	return &queue{
		lease: w.withFences(lease), avoided: w.markers.awayRSEs, renew: renew, report: report, cfg: &w.cfg, failed: func() { w.failed.Add(1) },
		reports: make(chan client.JobReport, 1000), slots: make(chan struct{}, w.cfg.Parallel), slotTime: slotTime,
		held: map[client.Job]context.CancelCauseFunc{}, running: map[client.Job]bool{}, waiting: map[string]int{}, reported: make(chan struct{}, 1),
	}
}

// run leases, runs and reports jobs until the context ends or, with Config.Once, none is left. It leases more jobs
// once it has started all leased ones.
func (q *queue) run(ctx context.Context) error {
	var helpers sync.WaitGroup
	helpers.Go(func() { q.sendReports(ctx, q.reports) })
	renewing, stop := context.WithCancel(ctx)
	if q.renew != nil {
		helpers.Go(func() { q.renewLeases(renewing) })
	}
	err := q.leaseAndStart(ctx)
	stopped, cancel := context.WithCancel(ctx)
	cancel()
	// Give the leased jobs that were postponed back to the catalogue. startTasks does that instead of starting
	// them, because the context is cancelled.
	q.startTasks(stopped, q.later)
	q.workers.Wait()
	close(q.reports)
	stop()
	helpers.Wait()
	return err
}

const (
	// searchPause is the time for which an idle mover waits before it asks for jobs again, if the catalogue
	// returned none but has not finished searching for them. The pause grows with each empty response, up to
	// Config.Idle.
	searchPause = time.Second
	// vainSearches is the number of lease responses without jobs after which a mover with Config.Once exits, even
	// if the catalogue has not finished searching for jobs. lastPause is the pause between those lease requests.
	vainSearches = 100
	lastPause    = 200 * time.Millisecond
	// largestLease is the maximum number of jobs that the catalogue leases at once.
	largestLease = 1000
	// lastLease is the maximum time that a stopping mover waits for the response to a lease request in flight, so
	// that it can give those jobs back to the catalogue. Otherwise no mover gets them until their lease expires.
	lastLease = 3 * time.Second
)

// leaseAndStart leases jobs and begins them until the context ends, or, with Config.Once (exit when idle), until
// there is nothing to lease.
func (q *queue) leaseAndStart(ctx context.Context) error {
	asking, cancel := extendContext(ctx, lastLease)
	defer cancel()
	searches := 0
	for ahead := jobsAhead; ctx.Err() == nil; {
		began, crowded, running := time.Now(), q.crowdedRSEs(), q.isRunning()
		except := slices.Concat(crowded, q.avoided())
		leased, more, err := q.lease(asking, ahead*q.cfg.Parallel, except)
		if err = q.filterLeaseError(ctx, err, len(except) > 0); err != nil {
			return err
		}
		q.holdTasks(leased)
		q.later = q.startTasks(ctx, slices.Concat(q.later, leased))
		if slices.ContainsFunc(leased, func(t task) bool { return t.do != nil }) {
			ahead = q.nextJobsAhead(ahead, time.Since(began))
			searches = 0
			continue
		}
		if most := largestLease / q.cfg.Parallel; q.cfg.Once && len(leased) > 0 && ahead < most {
			// This mover can do none of the jobs that it has leased, and the catalogue will offer the same jobs
			// first again. Lease a larger batch, to reach the jobs queued behind them.
			ahead = min(4*ahead, most)
			continue
		}
		if q.cfg.Once && len(crowded)+len(q.later) == 0 && (!more || searches >= vainSearches) {
			if !running {
				return nil
			}
			// Do not exit yet: a limit on concurrent jobs may make the catalogue hold back further ones. Ask again
			// once the result of a running job has been reported.
			select {
			case <-ctx.Done():
			case <-q.reported:
			}
			searches = 0
			continue
		}
		searches++
		sleep(ctx, q.nextPause(searches, more, len(crowded) > 0))
	}
	return nil
}

// extendContext returns a context that ends some time after ctx.
func extendContext(ctx context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(by, cancel) })
	return longer, func() { stop(); cancel() }
}

// filterLeaseError returns the error of a lease request if the mover must stop because of it, and otherwise nil.
func (q *queue) filterLeaseError(ctx context.Context, err error, excludesRSEs bool) error {
	switch {
	case err == nil, ctx.Err() != nil:
	// The lease request excluded some RSEs for now, and may have left none that this mover can use. The catalogue's
	// refusal is then temporary, so the mover keeps running.
	case excludesRSEs && (errors.Is(err, client.ErrNoRSE) || errors.Is(err, client.ErrDenied)):
	case q.cfg.Once || isFinalRefusal(err):
		return err
	default:
		q.cfg.Logger.Warn(noJobs, "error", err)
	}
	return nil
}

// nextPause returns how long to wait before the next lease request. searches is the number of consecutive
// requests that returned no job.
func (q *queue) nextPause(searches int, more, crowded bool) time.Duration {
	switch {
	case q.cfg.Once && !crowded:
		return lastPause
	case q.cfg.Once:
		return min(q.cfg.Idle, searchPause)
	// The catalogue has not finished searching for jobs. Back off: each lease request is work for all nodes, and a
	// transfer limit may hold back the jobs for a long time.
	case more:
		return min(q.cfg.Idle, time.Duration(searches)*searchPause)
	}
	return q.cfg.Idle
}

// startTasks starts each job as soon as the limit on parallel jobs allows. It returns the jobs that it has
// postponed, because too many jobs are stalled at their RSE. If the context has ended, it returns all jobs to the
// catalogue.
func (q *queue) startTasks(ctx context.Context, tasks []task) (later []task) {
	for _, t := range tasks {
		q.slots <- struct{}{}
		if ctx.Err() == nil && slices.Contains(q.crowdedRSEs(), t.job.RSE) {
			<-q.slots
			later = append(later, t)
			continue
		}
		q.workers.Go(func() {
			working, own := q.takeSlot(ctx, t.job.RSE)
			defer own.freeSlot()
			if report, ended := q.runTask(working, t); ended {
				q.reports <- report
			} else {
				q.noteReported([]client.JobReport{report})
			}
		})
	}
	return later
}

const (
	// jobsAhead is the number of jobs leased at once per worker (see Config.Parallel). It is small enough that,
	// even if the storage hangs, a worker's jobs all time out one after the other before their lease expires.
	jobsAhead = 4
	// mostAhead is the maximum number of jobs that a mover leases at once per worker. The number starts at
	// jobsAhead, and doubles while jobs finish quickly.
	mostAhead = 16
)

// nextJobsAhead returns how many jobs per worker to lease next, given the last number and the time that those jobs
// took. Each lease is a write on all nodes, so quick jobs are leased in larger batches.
func (q *queue) nextJobsAhead(ahead int, took time.Duration) int {
	if !q.hasQuickJobs() || took > time.Second {
		return jobsAhead
	}
	return min(2*ahead, mostAhead)
}

// hasQuickJobs reports whether the queue may lease and report its jobs in larger batches. It returns false for a
// queue of copies, the only jobs whose leases are renewed, because a large batch would keep work from other movers.
// The exception is a mover that copies only into its own folders (Config.OnlyToFolders).
func (q *queue) hasQuickJobs() bool { return q.renew == nil || q.cfg.OnlyToFolders }

// holdTasks remembers leased jobs, so that their leases are renewed.
func (q *queue) holdTasks(tasks []task) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range tasks {
		q.held[t.job] = func(error) {}
		if t.do != nil {
			q.running[t.job] = true
		}
	}
}

// holdsJobs reports whether any job that this queue has leased is still waiting or running.
func (q *queue) holdsJobs() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.held) > 0
}

// isRunning reports whether the mover has jobs whose results it has not reported to the catalogue yet.
func (q *queue) isRunning() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.running) > 0
}

// noteReported forgets jobs whose results were sent to the catalogue, and wakes the loop that leases more jobs.
func (q *queue) noteReported(reports []client.JobReport) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for i := range reports {
		delete(q.running, reports[i].Job)
	}
	select {
	case q.reported <- struct{}{}:
	default:
	}
}

// runTask runs a job and returns its report. If the mover stops or the lease is lost, the report gives the job back
// to the catalogue as not done. ended is false if the storage may still carry out a request of the job, such as a
// deletion. The job must then not be reported, so that it keeps its lease.
func (q *queue) runTask(ctx context.Context, t task) (report client.JobReport, ended bool) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	q.mu.Lock()
	_, mine := q.held[t.job]
	if mine {
		q.held[t.job] = cancel
	}
	q.mu.Unlock()
	report, ended = client.JobReport{Job: t.job, Outcome: client.JobReturned}, true
	if mine && t.do != nil && ctx.Err() == nil {
		began := time.Now()
		source, err := t.do(ctx)
		ended = !errors.Is(err, errUnderWay) && (ctx.Err() == nil || !errors.Is(err, storage.ErrDeleting))
		log := q.cfg.Logger.With("file", t.job.Scope+":"+t.job.Name, "rse", t.job.RSE)
		switch {
		case err == nil:
			report.Outcome, report.Source = client.JobDone, source
			if t.done != nil {
				t.done(&report)
			}
			log.Debug("done", slog.Duration("took", time.Since(began)))
		case ctx.Err() == nil:
			err = q.cfg.explainFull(ctx, t.job.RSE, err)
			report.Outcome, report.Reason, report.Cause = client.JobFailed, err.Error(), causeOf(err)
			q.failed()
			log.Warn("failed", "error", err, "outcome", report.Outcome)
		default:
			log.Info("given up", "reason", context.Cause(ctx))
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.held, t.job)
	return report, ended
}

const (
	// reportsAtOnce is the maximum number of reports in one request.
	reportsAtOnce = 1000
	// gatherTime is the maximum time that a mover holds back a finished job's result, to send it together with
	// those of jobs that are still running. Jobs on small files finish in quick succession, and each request costs
	// a disk write on every node.
	gatherTime = 200 * time.Millisecond
	// reportTimeout is the maximum time that a stopping mover spends trying to send its jobs' results to the
	// catalogue.
	reportTimeout = 15 * time.Second
)

// sendReports sends the results of jobs to the catalogue in batches: those that arrive during a request wait for
// the next one. It retries a failed request while the mover runs, because the work is done and must not be lost.
func (q *queue) sendReports(ctx context.Context, reports <-chan client.JobReport) {
	last, cancel := extendContext(ctx, reportTimeout)
	defer cancel()
	for first := range reports {
		batch, due := []client.JobReport{first}, time.After(gatherTime)
		for more := true; more && len(batch) < reportsAtOnce && (len(reports) > 0 || q.hasQuickJobs() && q.holdsJobs()); {
			select {
			case r, open := <-reports:
				if more = open; open {
					batch = append(batch, r)
				}
			case <-due:
				more = false
			}
		}
		for {
			err := q.report(last, batch)
			if err == nil {
				break
			}
			q.cfg.Logger.Warn("reports do not reach the catalogue", "reports", len(batch), "error", err)
			if last.Err() != nil || isFinalRefusal(err) {
				break
			}
			sleep(last, time.Second)
		}
		q.noteReported(batch)
	}
}
