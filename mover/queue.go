package mover

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// task is a leased job and the function that does it. For a copy, that returns the RSE where the file came from. The function
// is nil if the job is for another mover.
type task struct {
	job client.Job
	do  func(ctx context.Context) (source string, err error)
	// done, if set, completes the report of a job that has succeeded.
	done func(report *client.JobReport)
}

// errLost ends a job whose lease was lost.
var errLost = errors.New("the lease has expired")

// leaseJobs leases up to limit jobs, none at the RSEs of except. It reports with more that there may be jobs which the catalogue has
// not found yet.
type leaseJobs func(ctx context.Context, limit int, except []string) (tasks []task, more bool, err error)

// queue does the jobs of one kind, Config.Parallel at a time.
type queue struct {
	lease leaseJobs
	// renew is nil if leases are not renewed.
	renew  func(ctx context.Context, jobs []client.Job, last time.Duration) ([]client.Job, error)
	report func(ctx context.Context, reports []client.JobReport) error
	// avoided returns the RSEs at which the queue leases no jobs for now.
	avoided func() []string
	cfg     *Config
	failed  func()

	workers  sync.WaitGroup
	reports  chan client.JobReport
	slots    chan struct{} // has one for each job that runs and has not lent its slot
	reported chan struct{} // has one when jobs were reported
	slotTime time.Duration
	later    []task // leased jobs at crowded RSEs

	mu      sync.Mutex
	held    map[client.Job]context.CancelCauseFunc
	running map[client.Job]bool // jobs of this mover that are not reported yet
	waiting map[string]int      // jobs that have lent their slot, by RSE
}

func (m *Mover) newQueue(
	lease leaseJobs,
	renew func(context.Context, []client.Job, time.Duration) ([]client.Job, error),
	report func(context.Context, []client.JobReport) error,
) *queue {
	return &queue{
		lease: lease, avoided: m.markers.awayRSEs, renew: renew, report: report, cfg: &m.cfg, failed: func() { m.failed.Add(1) },
		reports: make(chan client.JobReport, 1000), slots: make(chan struct{}, m.cfg.Parallel), slotTime: slotTime,
		held: map[client.Job]context.CancelCauseFunc{}, running: map[client.Job]bool{}, waiting: map[string]int{}, reported: make(chan struct{}, 1),
	}
}

// run leases more jobs when all that it has are under way.
func (q *queue) run(ctx context.Context) error {
	var helpers sync.WaitGroup
	helpers.Go(func() { q.sendReports(ctx, q.reports) })
	renewing, stop := context.WithCancel(ctx)
	if q.renew != nil {
		helpers.Go(func() { q.keep(renewing) })
	}
	err := q.feed(ctx)
	stopped, cancel := context.WithCancel(ctx)
	cancel()
	q.begin(stopped, q.later) // gives them back
	q.workers.Wait()
	close(q.reports)
	stop()
	helpers.Wait()
	return err
}

const (
	// searchPause is the pause after which a mover without jobs asks again while the catalogue still searches. It grows with
	// each search in vain, up to Config.Idle.
	searchPause = time.Second
	// vainSearches is the number of such fruitless searches after which a mover with Once ends. lastPause is
	// the pause in that mode.
	vainSearches = 100
	lastPause    = 200 * time.Millisecond
	// largestLease is the maximum number of jobs that the catalogue leases at once.
	largestLease = 1000
	// lastLease is the maximum time that a stopping mover waits for jobs that it has requested, in order to
	// return them. Otherwise no mover gets them until their lease ends.
	lastLease = 3 * time.Second
)

// feed leases jobs and begins them until the context ends, or, with Once, until there is nothing to lease.
func (q *queue) feed(ctx context.Context) error {
	asking, cancel := outlast(ctx, lastLease)
	defer cancel()
	searches := 0
	for ahead := jobsAhead; ctx.Err() == nil; {
		began, crowded, running := time.Now(), q.crowded(), q.isRunning()
		except := slices.Concat(crowded, q.avoided())
		leased, more, err := q.lease(asking, ahead*q.cfg.Parallel, except)
		if err = q.judge(ctx, err, len(except) > 0); err != nil {
			return err
		}
		q.hold(leased)
		q.later = q.begin(ctx, slices.Concat(q.later, leased))
		if slices.ContainsFunc(leased, func(t task) bool { return t.do != nil }) {
			ahead = q.next(ahead, time.Since(began))
			searches = 0
			continue
		}
		if most := largestLease / q.cfg.Parallel; q.cfg.Once && len(leased) > 0 && ahead < most {
			ahead = min(4*ahead, most) // to get behind the jobs of other movers, which come first again
			continue
		}
		if q.cfg.Once && len(crowded)+len(q.later) == 0 && (!more || searches >= vainSearches) {
			if !running {
				return nil
			}
			select { // a limit may allow more jobs when some have ended
			case <-ctx.Done():
			case <-q.reported:
			}
			searches = 0
			continue
		}
		searches++
		sleep(ctx, q.pause(searches, more, len(crowded) > 0))
	}
	return nil
}

// outlast returns a context that ends some time after ctx.
func outlast(ctx context.Context, by time.Duration) (context.Context, context.CancelFunc) {
	longer, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(by, cancel) })
	return longer, func() { stop(); cancel() }
}

// judge returns the error of a lease if the mover has to end because of it.
func (q *queue) judge(ctx context.Context, err error, excludesRSEs bool) error {
	switch {
	case err == nil, ctx.Err() != nil:
	case excludesRSEs && (errors.Is(err, client.ErrNoRSE) || errors.Is(err, client.ErrDenied)): // the mover has no other RSEs
	case q.cfg.Once || refused(err):
		return err
	default:
		q.cfg.Logger.Warn(noJobs, "error", err)
	}
	return nil
}

// pause returns how long to wait after a number of leases without a job.
func (q *queue) pause(searches int, more, crowded bool) time.Duration {
	switch {
	case q.cfg.Once && !crowded:
		return lastPause
	case q.cfg.Once:
		return min(q.cfg.Idle, searchPause)
	case more: // each search costs all nodes something, and a limit may stay reached for long
		return min(q.cfg.Idle, time.Duration(searches)*searchPause)
	}
	return q.cfg.Idle
}

// begin begins jobs, each when a slot is free, and returns those at crowded RSEs. If the context has ended, it gives all back.
func (q *queue) begin(ctx context.Context, tasks []task) (later []task) {
	for _, t := range tasks {
		q.slots <- struct{}{}
		if ctx.Err() == nil && slices.Contains(q.crowded(), t.job.RSE) {
			<-q.slots
			later = append(later, t)
			continue
		}
		q.workers.Go(func() {
			working, own := q.takeSlot(ctx, t.job.RSE)
			defer own.free()
			if report, ended := q.do(working, t); ended {
				q.reports <- report
			} else {
				q.noteReported([]client.JobReport{report})
			}
		})
	}
	return later
}

const (
	// jobsAhead is the number of jobs leased at once per worker. Even if the storage hangs, they end before
	// their lease.
	jobsAhead = 4
	// mostAhead is the same for deletions while they take no time.
	mostAhead = 16
)

// next returns how many jobs per worker to lease next, after some that took a time. Each lease costs all nodes the same, so quick
// deletions take more at once. So do the quick copies of a command that serves only its own folders. Other copies do
// not: other movers may want some.
func (q *queue) next(ahead int, took time.Duration) int {
	if q.renew != nil && !q.cfg.OnlyToFolders || took > time.Second {
		return jobsAhead
	}
	return min(2*ahead, mostAhead)
}

// refused reports whether asking again would not help.
func refused(err error) bool {
	var answer *client.Error
	return errors.As(err, &answer) && answer.Status >= 400 && answer.Status < 500
}

// hold remembers leased jobs, so that their leases are renewed.
func (q *queue) hold(tasks []task) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, t := range tasks {
		q.held[t.job] = func(error) {}
		if t.do != nil {
			q.running[t.job] = true
		}
	}
}

// holdsJobs reports whether leased jobs have not ended yet.
func (q *queue) holdsJobs() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.held) > 0
}

// isRunning reports whether jobs have begun whose end the catalogue does not know.
func (q *queue) isRunning() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.running) > 0
}

// noteReported forgets jobs whose reports were sent, and lets feed ask for more.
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

// do does a job and returns the report. A job that ends because the mover stops or its lease is lost is given back.
// It returns false if the storage may still be at work: then the job keeps its lease.
func (q *queue) do(ctx context.Context, t task) (report client.JobReport, ended bool) {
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
			report.Outcome, report.Reason, report.Cause = client.JobFailed, err.Error(), causeOf(err)
			q.failed()
			log.Warn("failed", "error", err)
		default:
			log.Info("given up", "reason", context.Cause(ctx))
		}
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	delete(q.held, t.job)
	return report, ended
}

// keep renews the leases of all jobs, and ends jobs whose lease is lost.
func (q *queue) keep(ctx context.Context) {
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
		q.release(jobs, kept)
	}
}

// release gives up the jobs whose lease was not kept.
func (q *queue) release(jobs, kept []client.Job) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, job := range jobs {
		if cancel, held := q.held[job]; held && !slices.Contains(kept, job) {
			cancel(errLost)
			delete(q.held, job)
		}
	}
}

const (
	// reportsAtOnce is the maximum number of reports in one request.
	reportsAtOnce = 1000
	// gatherTime is the maximum time that a report about a folder waits for those of running jobs. Small files end in
	// quick succession, and each request is a write to the disks of the nodes.
	gatherTime = 200 * time.Millisecond
	// lastReports is the maximum time that a stopping mover spends trying to report.
	lastReports = 15 * time.Second
)

// sendReports sends reports in batches: those that arrive during a request wait for the next one. It retries while the
// mover runs, because the copies are there.
func (q *queue) sendReports(ctx context.Context, reports <-chan client.JobReport) {
	last, cancel := outlast(ctx, lastReports)
	defer cancel()
	for first := range reports {
		batch, due := []client.JobReport{first}, time.After(gatherTime)
		for more := true; more && len(batch) < reportsAtOnce && (len(reports) > 0 || q.cfg.OnlyToFolders && q.holdsJobs()); {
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
			if last.Err() != nil || refused(err) {
				break
			}
			sleep(last, time.Second)
		}
		q.noteReported(batch)
	}
}
