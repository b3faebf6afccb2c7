package mover

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// reportCopies writes the names of new copies to their disks, and then reports the jobs. So the copies of one report
// share the sync of their folder. If a disk hangs, the copies are given back instead.
func (c *copier) reportCopies(ctx context.Context, reports []client.JobReport) error {
	var (
		files []storage.Replica
		done  []*client.JobReport
	)
	for i := range reports {
		if file, found := c.unsynced.LoadAndDelete(reports[i].Job); found && reports[i].Outcome == client.JobDone {
			files, done = append(files, file.(storage.Replica)), append(done, &reports[i])
		}
	}
	syncNames := func(context.Context) error { storage.SyncNames(files); return nil }
	if len(files) > 0 && c.awaitWithin(ctx, c.cfg.Stall, syncNames, files...) != nil {
		for _, report := range done {
			*report = client.JobReport{Job: report.Job, Outcome: client.JobReturned}
		}
	}
	return c.cfg.Client.ReportCopies(ctx, reports)
}

// countFailures keeps the number of failed jobs of a run with Config.Once to the copies that are still missing.
// err is the result of an attempt.
func (c *copier) countFailures(ctx context.Context, job client.Job, err error) {
	if job.Lease = 0; !c.cfg.Once || ctx.Err() != nil {
		return
	}
	earlier, _ := c.failures.LoadAndDelete(job)
	if n, _ := earlier.(int64); err == nil {
		c.failed.Add(-n)
	} else {
		c.failures.Store(job, n+1)
	}
}
