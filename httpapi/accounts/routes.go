package accounts

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns all routes of the package. who hashes the passwords of new identities and verifies their certificates.
func Routes(who *auth.Service) []edge.Route {
	return slices.Concat(accountRoutes(), accountAttributeRoutes(), (&identityHandlers{who}).routes(), scopeRoutes())
}
