package rules

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns the routes of all resources of the package.
func Routes() []edge.Route {
	return slices.Concat(ruleRoutes(), lockRoutes(), limitRoutes(), usageRoutes(), requestRoutes(), transferLimitRoutes(), subscriptionRoutes(), diracRoutes())
}
