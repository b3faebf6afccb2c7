package job

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// ReportDeletions executes command.ReportDeletions. A replica whose file was deleted is removed from the catalogue, as
// by catalogue.DeleteReplicas. A failed deletion may be leased again later. Only the report for the latest lease
// counts, even if that lease has expired: no new copy may be made while another mover may be about to delete the file.
// A repeated report therefore has no effect.
func ReportDeletions(tx changes.Tx, at kv.Stamp, c *command.ReportDeletions) ([]byte, error) {
	if err := authorizeReports(tx, at, "report deletions", c.Reports); err != nil {
		return nil, err
	}
	edits, gone := catalogue.NewReplicaEdits(tx, at), newGoneReplicas()
	copies := did.CopySearch{View: tx, Now: at.Time, Trusts: did.Unsuspected, Looks: otherLooks}
	for _, report := range c.Reports {
		job := report.GetJob()
		element, err := rse.GetShared(tx, job.GetRse())
		if command.CodeOf(err) == command.CodeRSENotFound {
			continue
		}
		if err != nil {
			return nil, err
		}
		r, found, err := edits.Find(element, job.GetScope(), job.GetName())
		if err != nil {
			return nil, err
		}
		if !found || r.Replica.State != command.StateBeingDeleted || len(r.Replica.Locks) > 0 || r.Replica.Revision != job.GetLease() {
			continue
		}
		switch command.JobOutcome(report.Outcome) {
		case command.JobDone:
			gone.add(job)
		case command.JobFailed:
			if err := failDeletion(edits, &copies, job, r); err != nil {
				return nil, err
			}
		case command.JobReturned:
			r.Replica.Tombstone, r.Replica.Leased = did.Obsolete, false
			edits.Touch(r)
		}
	}
	if err := edits.Write(tx); err != nil {
		return nil, err
	}
	return nil, gone.deleteAll(tx, at)
}

// goneReplicas collects the replicas to remove from the catalogue, each once, by RSE.
type goneReplicas struct {
	byRSE []*command.DeleteReplicas
	known map[jobKey]bool
}

type jobKey struct{ rse, scope, name string }

func newGoneReplicas() goneReplicas { return goneReplicas{known: map[jobKey]bool{}} }

func (g *goneReplicas) has(job *command.Job) bool {
	return g.known[jobKey{job.Rse, job.Scope, job.Name}]
}

func (g *goneReplicas) add(job *command.Job) {
	if g.has(job) {
		return
	}
	g.known[jobKey{job.Rse, job.Scope, job.Name}] = true
	i := slices.IndexFunc(g.byRSE, func(d *command.DeleteReplicas) bool { return d.Rse == job.Rse })
	if i < 0 {
		i = len(g.byRSE)
		g.byRSE = append(g.byRSE, &command.DeleteReplicas{Rse: job.Rse, IgnoreAvailability: true})
	}
	g.byRSE[i].Files = append(g.byRSE[i].Files, &command.ReplicaName{Scope: job.Scope, Name: job.Name})
}

// deleteAll removes the collected replicas from the catalogue.
func (g *goneReplicas) deleteAll(tx changes.Tx, at kv.Stamp) error {
	departures, err := g.findDepartures(tx)
	if err != nil {
		return err
	}

	for _, deletion := range g.byRSE {
		if err := catalogue.DeleteReaped(tx, at, deletion); err != nil {
			return err
		}
	}
	return recordDepartures(tx, departures)
}
