package server

import (
	"cmp"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/traffic"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// timedRequest is a request with its place in the load of the last minute. Both share one allocation.
type timedRequest struct {
	edge.Request
	load traffic.Request
}

// account returns the account for which the request counts, or "".
func (r *timedRequest) account() string { return cmp.Or(r.Issuer(), r.RefusedAccount) }

// noteRefusedAccount lets a request that has failed to wait for the leader count for its token's account.
func (s *Server) noteRefusedAccount(timed *timedRequest, refusal error) {
	needsLogin := timed.Route != nil && timed.Route.Access != edge.AccessPublic
	wasJudged := timed.Principal != nil || edge.CodeOf(refusal) == command.CodeCannotAuthenticate
	if needsLogin && !wasJudged {
		timed.RefusedAccount = s.Authenticator.KnownAccount(&timed.Request)
	}
}

// RecentLoad returns the requests of the last minute at this node, by account and route, without probes.
func (s *Server) RecentLoad() []diagnosis.Load { return s.load.Loads() }

// beginLoad counts a request as running, once its account is known.
func (s *Server) beginLoad(timed *timedRequest) {
	if !timed.IsProbe() {
		s.load.Begin(&timed.load, sourceOf(timed))
	}
}

// endLoad adds a finished request to the load of the last minute, and warns if it was slow.
func (s *Server) endLoad(timed *timedRequest, elapsed time.Duration) {
	req := &timed.Request
	if req.IsProbe() {
		return
	}

	counts := diagnosis.Counts{Requests: 1, Time: timed.load.Active(elapsed), Bytes: timed.load.Bytes()}
	switch req.Outcome() {
	case edge.OutcomeFailed:
		counts.Failed = 1
	case edge.OutcomeClientError:
		counts.ClientErrors = 1
	}
	s.load.End(&timed.load, sourceOf(timed), elapsed, counts)

	if counts.Time > s.Limits().SlowRequest && !isLongByDesign(req) {
		s.slow.warn(timed, counts.Time, elapsed)
	}
}

func sourceOf(timed *timedRequest) diagnosis.Source {
	req := &timed.Request
	return diagnosis.Source{Account: timed.account(), Method: edge.MethodLabel(req.Request.Method), Route: req.RoutePath()}
}
