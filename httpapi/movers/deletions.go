package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/job"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func deletionRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/deletions/lease", leaseDeletions),
		edge.Post("/deletions/report", reportDeletions),
	}
}

// deletionAnswer is a replica to delete.
type deletionAnswer struct {
	jobAnswer
	// Lost is set if the file has no good copy any more: a reaper should make sure that this is true.
	Lost bool `json:"lost"`
	// Others are the replicas that stay. Unproven is set if this one was UNAVAILABLE, so that no copy has shown it to be
	// a file of its own.
	Others   []rsePFNs `json:"others"`
	Unproven bool      `json:"unproven"`
}

// leaseDeletions answers POST /deletions/lease with the replicas that the reaper may delete now.
func leaseDeletions(req *edge.Request) {
	l := readLease(req)
	c := &command.LeaseDeletions{RseExpression: l.expression, Limit: l.limit, Seconds: l.seconds, Greedy: l.greedy, Mover: l.mover}
	lease(req, command.TypeLeaseDeletions, c, func(v state.View, jobs []*command.Job) (any, error) {
		deletions, err := job.Deletions(v, jobs, c.Mover)
		all := make([]deletionAnswer, len(deletions))
		for i, d := range deletions {
			all[i] = deletionAnswer{newJobAnswer(d.Job, d.File, d.PFNs), d.File.Lost, placesOf(d.Others), d.Unproven}
		}
		return all, err
	})
}

// reportDeletions answers POST /deletions/report.
func reportDeletions(req *edge.Request) {
	req.ProposeEmpty(command.TypeReportDeletions, &command.ReportDeletions{Reports: readReports(req)})
}
