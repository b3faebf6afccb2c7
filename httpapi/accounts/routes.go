package accounts

import (
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Routes returns the API routes for accounts, identities and scopes. The authentication service (the parameter who)
// hashes the passwords of new identities and verifies their certificates.
func Routes(who *auth.Service) []edge.Route {
	return slices.Concat(accountRoutes(), accountAttributeRoutes(), (&identityHandlers{who}).routes(), scopeRoutes())
}
