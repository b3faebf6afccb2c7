package rses

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns all routes of the package. who hashes the passwords of imported identities.
func Routes(who *auth.Service) []edge.Route {
	return slices.Concat(rseRoutes(), rseAttributeRoutes(), usageRoutes(), distanceRoutes(), protocolRoutes(), dataRoutes(who))
}
