package operate

import (
	"context"
	"encoding/json"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/traffic"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

func (o *Operator) reportRoutes() []edge.Route {
	// Operators need both most when no leader responds.
	return []edge.Route{
		edge.Get("/cluster/top", o.showTop).Fresh(edge.FreshNever),
		edge.Get("/cluster/debug", o.sendDebugArchive).Fresh(edge.FreshNever),
	}
}

// memberReport is the decoded report of a member.
type memberReport[T any] struct {
	member  string
	content T
}

// pauseForMembers stops the request's timer until resume is called. A wait for the members' reports is not load, and not
// slowness of this node.
func pauseForMembers(req *edge.Request) (resume func()) {
	timer := traffic.TimerOf(req.Writer)
	timer.Pause()
	return timer.Resume
}

// collectReports asks all members for a report. It returns the reports, and the members that have sent none.
func collectReports[T any](ctx context.Context, o *Operator, topic diagnosis.Topic, wait time.Duration) ([]memberReport[T], []client.MissedMember) {
	var reports []memberReport[T]
	missed := []client.MissedMember{}
	for _, report := range o.Cluster.CollectReports(ctx, topic, wait) {
		if report.Missed != "" {
			missed = append(missed, client.MissedMember{Name: report.Member, Reason: report.Missed})
			continue
		}
		decoded := memberReport[T]{member: report.Member}
		if err := json.Unmarshal(report.Body, &decoded.content); err != nil {
			missed = append(missed, client.MissedMember{Name: report.Member, Reason: "its report cannot be read: " + err.Error()})
			continue
		}
		reports = append(reports, decoded)
	}
	return reports, missed
}
