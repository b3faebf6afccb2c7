package movers

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// Routes returns the routes of the package.
func Routes() []edge.Route {
	return slices.Concat(copyRoutes(), deletionRoutes(), storageRoutes(), damageRoutes(), verificationRoutes(), trashRoutes(), trashJobRoutes())
}

func copyRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/transfers/lease", leaseCopies),
		edge.Post("/transfers/renew", renewCopies),
		edge.Post("/transfers/report", reportCopies),
	}
}

// rsePFNs names an RSE, and lists the PFNs of one file there.
type rsePFNs struct {
	RSE  string   `json:"rse"`
	PFNs []string `json:"pfns"`
}

// copyResponse describes a leased copy in the response to a mover.
type copyResponse struct {
	jobResponse
	Activity string `json:"activity"`
	Priority uint32 `json:"priority"`
	Attempts uint32 `json:"attempts"`
	// Sources are the replicas to copy from, nearest first.
	Sources []rsePFNs `json:"sources"`
	// Unvouched is set if the destination already has a replica that only an untrusted account has registered, and that
	// no mover has verified.
	Unvouched bool `json:"unvouched,omitempty"`
}

func toRSEPFNs(replicas []transfer.Source) []rsePFNs {
	all := make([]rsePFNs, len(replicas))
	for i, r := range replicas {
		all[i] = rsePFNs{r.RSE, r.PFNs}
	}
	return all
}

// leaseCopies handles POST /transfers/lease. It responds with the copies that the mover may make now.
func leaseCopies(req *edge.Request) {
	l := readLease(req)
	c := &command.LeaseTransfers{RseExpression: l.expression, Limit: l.limit, Seconds: l.seconds, Mover: l.mover}
	proposeLease(req, command.TypeLeaseTransfers, c, func(v state.View, jobs []*command.Job) (any, error) {
		copies, err := job.Copies(v, jobs, c.Mover)
		all := make([]copyResponse, len(copies))
		for i, c := range copies {
			at, found := c.File.Replica(c.Request.RSE)
			all[i] = copyResponse{
				jobResponse: newJobResponse(c.Job, c.File, c.PFNs), Activity: c.Request.Activity, Priority: c.Request.Priority, Attempts: c.Request.Attempts,
				Sources: toRSEPFNs(c.Sources), Unvouched: found && c.File.Replicas[at].Claimant != 0,
			}
		}
		return all, err
	})
}

// renewCopies handles POST /transfers/renew. It responds with the jobs that the mover still holds, and the
// new end of their lease.
func renewCopies(req *edge.Request) {
	body := req.BodyFields()
	renew := &command.RenewLeases{Seconds: leaseSeconds(body)}
	names, err := rucio.RequiredStructs[jobName](body, "jobs", req.Limits().Items)
	body.Check(err)
	for i := range names {
		job, err := names[i].parseJob()
		body.Check(err)
		renew.Jobs = append(renew.Jobs, job)
	}
	result, ok := req.Propose(command.TypeRenewLeases, renew)
	if !ok {
		return
	}
	leased, err := readLeased(result)
	if err != nil {
		req.Fail(err)
		return
	}
	kept := make([]jobName, len(leased.Jobs))
	for i, job := range leased.Jobs {
		kept[i] = jobName{&job.Scope, &job.Name, &job.Rse, &job.Lease}
	}
	writeLeased(req, leased, kept)
}

// reportCopies handles POST /transfers/report.
func reportCopies(req *edge.Request) {
	req.ProposeEmpty(command.TypeReportTransfers, &command.ReportTransfers{Reports: readReports(req)})
}
