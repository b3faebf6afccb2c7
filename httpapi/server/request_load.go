package server

import (
	"time"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/internal/traffic"
	"github.com/dapple-catalogue/dapple/internal/diagnosis"
)

// timedRequest is a request with its place in the load of the last minute. Both share one allocation.
type timedRequest struct {
	edge.Request
	load traffic.Request
}

// RecentLoad returns the requests of the last minute at this node, by account and route, without probes.
func (s *Server) RecentLoad() []diagnosis.Load { return s.load.Loads() }

// beginLoad counts a request as running, once its account is known.
func (s *Server) beginLoad(timed *timedRequest) {
	if !timed.IsProbe() {
		s.load.Begin(&timed.load, sourceOf(&timed.Request))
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
	s.load.End(&timed.load, sourceOf(req), elapsed, counts)

	if counts.Time > s.Limits().SlowRequest && !isLongByDesign(req) {
		s.slow.warn(req, counts.Time, elapsed)
	}
}

func sourceOf(req *edge.Request) diagnosis.Source {
	return diagnosis.Source{Account: req.Issuer(), Method: edge.MethodLabel(req.Request.Method), Route: req.RoutePath()}
}
