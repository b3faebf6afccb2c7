package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

// ReportCopies executes command.ReportTransfers. A completed copy makes its replica AVAILABLE. A failed copy is retried
// later, or makes its replica UNAVAILABLE after maxAttempts. Only the report for the latest lease counts, even if that
// lease has expired. An earlier report is ignored, because another mover may be writing the same copy, or may have
// deleted the file since. A repeated report has no effect.
//
// Package rule reacts to the replicas' new states: it ends the requests, and copies their errors to the rules.
func ReportCopies(tx changes.Tx, at kv.Stamp, c *command.ReportTransfers) ([]byte, error) {
	verifies, err := checkCopyReports(tx, at, c.Reports)
	if err != nil {
		return nil, err
	}
	var arrived arrivals
	jobs, moved, copied := jobFinder{v: tx}, stateChanges{}, copyCounter{tx: tx}
	for _, report := range c.Reports {
		r, element, err := jobs.findAnyRequest(report.Job)
		if err != nil {
			return nil, err
		}
		if r == nil || r.Lease != report.Job.GetLease() {
			continue
		}
		// The copy was canceled while a mover was making it, and this report shows that the mover has stopped
		// writing. End the transfer request, which has kept the file from being deleted until now.
		if r.IsUnwanted() {
			if err := endUnwanted(tx, element, r, report, &arrived); err != nil {
				return nil, err
			}
			continue
		}
		if verifies {
			if report, err = failIfContradicted(tx, r.File, report); err != nil {
				return nil, err
			}
		}
		outcome, err := copyOutcome(tx, element, r.Lease, report)
		if err != nil {
			return nil, err
		}
		if outcome == command.JobDone {
			if verifies {
				arrived.add(element, report)
			} else {
				moved.add(element, report.Job, command.StateAvailable)
			}
			if err := copied.countCopy(r, report.Source); err != nil {
				return nil, err
			}
			continue
		}
		if outcome == command.JobFailed {
			if err := jobs.recordFailure(tx, at, r, report, &copied); err != nil {
				return nil, err
			}
			if r.Attempts+1 >= maxAttempts {
				moved.add(element, report.Job, command.StateUnavailable)
			}
		}
		if err := transfer.Edit(tx, r.File, r.RSE, func(r *transfer.Request) { releaseLease(r, at, outcome, report.Reason) }); err != nil {
			return nil, err
		}
	}
	if err := moved.write(tx, at); err != nil {
		return nil, err
	}
	if err := arrived.write(tx, at); err != nil {
		return nil, err
	}
	return nil, copied.write(at)
}

// endUnwanted ends the request for a canceled copy. Since feature level 13, it adds a finished copy to arrived.
// Its replica becomes available, and keeps its tombstone. It is then deleted, or becomes outdated, like any other copy.
func endUnwanted(tx changes.Tx, element *rse.RSE, request *transfer.Request, report *command.JobReport, arrived *arrivals) error {
	if err := transfer.End(tx, request.File, request.RSE); err != nil {
		return err
	}
	if level13, err := kv.Reached(tx, kv.Level13); err != nil || !level13 {
		return err
	}
	d, found, err := did.Load(tx, request.File)
	if err != nil || !found {
		return err
	}
	if i, there := d.Replica(element.ID); !there || d.Replicas[i].State != command.StateUnavailable {
		return nil
	}
	if report, err = failIfContradicted(tx, request.File, report); err != nil {
		return err
	}
	outcome, err := copyOutcome(tx, element, request.Lease, report)
	if outcome == command.JobDone {
		arrived.add(element, report)
	}
	return err
}

// copyOutcome returns the outcome of a mover's report on a copy. If the RSE's address has changed since the job was
// leased, it returns JobReturned instead. That puts the job back into the queue, so that the next mover looks for
// the file at the new address.
func copyOutcome(v kv.View, element *rse.RSE, lease uint64, report *command.JobReport) (command.JobOutcome, error) {
	if relocated, err := rse.IsRelocatedSince(v, element, lease); err != nil || relocated {
		return command.JobReturned, err
	}
	return command.JobOutcome(report.Outcome), nil
}

// checkCopyReports refuses invalid reports. verifies is set if a completed copy marks its replica as verified, as it
// does since feature level 10.
func checkCopyReports(tx changes.Tx, at kv.Stamp, reports []*command.JobReport) (verifies bool, err error) {
	if err := authorizeReports(tx, at, "report transfers", reports); err != nil {
		return false, err
	}
	if err := checkSources(tx, reports); err != nil {
		return false, err
	}
	if verifies, err = kv.Reached(tx, kv.Level10); err != nil || !verifies {
		return false, err
	}
	return true, checkChecksums(reports)
}

// stateChanges collects new states of replicas by RSE, in the order in which they are reported.
type stateChanges []*command.UpdateReplicaStates

func (s *stateChanges) add(element *rse.RSE, job *command.Job, state command.ReplicaState) {
	i := slices.IndexFunc(*s, func(u *command.UpdateReplicaStates) bool { return u.Rse == element.Name })
	if i < 0 {
		i = len(*s)
		*s = append(*s, &command.UpdateReplicaStates{Rse: element.Name})
	}
	(*s)[i].Files = append((*s)[i].Files, &command.ReplicaChange{Scope: job.Scope, Name: job.Name, State: uint32(state)})
}

func (s stateChanges) write(tx changes.Tx, at kv.Stamp) error {
	for _, update := range s {
		if _, err := catalogue.UpdateReplicaStates(tx, at, update); err != nil {
			return err
		}
	}
	return nil
}
