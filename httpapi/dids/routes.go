package dids

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns the routes of all resources of the package.
func Routes(scans GUIDScans) []edge.Route {
	return slices.Concat(didRoutes(), sampleRoutes(), attachmentRoutes(), metadataRoutes(), lifetimeRoutes(), searchRoutes(), scans.routes())
}
