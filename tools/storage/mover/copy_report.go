package mover

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// reportCopies sends the results of copy jobs to the catalogue. It first syncs the folders of the newly copied
// files to disk, so that all files of one report share a sync. If a disk hangs, it returns those files' jobs to the
// catalogue instead of reporting them as done.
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

// countFailures tracks the failed attempts of a copy job, if the mover is set to exit when no work is left
// (Config.Once). If a later attempt succeeds, it subtracts them from the mover's count of failures. err is the
// result of an attempt.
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
