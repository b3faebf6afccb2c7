package replicas

import (
	"context"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/geo"
)

// sortingContext returns the context for a request's geo.Sorter, with which the request gives its permit back before it
// waits for DNS.
func sortingContext(req *edge.Request, places *geo.Places) context.Context {
	if places == nil { // nothing is resolved, so spare the lookups an allocation
		return req.Context()
	}
	return geo.WithBeforeResolve(req.Context(), func() { req.Ticket().Pause(0) })
}
