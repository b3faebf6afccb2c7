package job

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxAttempts is the number of attempts that movers make before the copy counts as failed. Its rules are
	// stuck then, and try again after a longer pause.
	maxAttempts = 3
	// firstRetryDelay is the delay after a copy's first failure, in microseconds. It doubles with each further one.
	firstRetryDelay int64 = 60 * 1_000_000
)

// releaseLease releases the lease on a request that failed or that the mover did not attempt. After a failure,
// the retry is delayed with exponential backoff.
func releaseLease(r *transfer.Request, at kv.Stamp, outcome command.JobOutcome, reason string) {
	r.Lease, r.Ready = 0, r.Created
	if outcome == command.JobFailed {
		r.Ready = at.Time + firstRetryDelay<<min(r.Attempts, maxAttempts)
		r.Attempts++
		r.Error = shortenReason(reason)
	}
}

// recordFailure stores a failed copy attempt in the transfer history, and adds it to the failure count of its pair
// of source and destination RSE. It does nothing below feature level 9.
func (j *jobFinder) recordFailure(tx changes.Tx, at kv.Stamp, r *transfer.Request, report *command.JobReport, counter *copyCounter) error {
	if reached, err := kv.Reached(tx, kv.Level9); err != nil || !reached {
		return err
	}
	file, err := did.MustLoad(tx, r.File)
	if err != nil {
		return err
	}
	failed := &transfer.Try{Request: *r, Cause: command.FailureCause(report.Cause).Known()}
	failed.Error = shortenReason(report.Reason)
	if err := rule.KeepTry(tx, at, j.loadRule, failed, file); err != nil {
		return err
	}
	counter.traffic.Fail(transfer.Link{Source: failed.Source, Destination: r.RSE}, failed.Cause)
	return nil
}
