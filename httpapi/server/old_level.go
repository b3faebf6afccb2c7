package server

import (
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// refuseAtOldLevel returns the error of Config.CheckLevel, unless the route is served at any feature level.
func (s *Server) refuseAtOldLevel(route *edge.Route) error {
	if err := s.CheckLevel(); err != nil && !isForAnyLevel(route) {
		return err
	}
	return nil
}

// isForAnyLevel reports whether operators need a route to let the feature level rise: logins, the routes of the cluster,
// and the public pages, such as probes and metrics.
func isForAnyLevel(route *edge.Route) bool {
	return strings.HasPrefix(route.Path, "/auth/") || strings.HasPrefix(route.Path, "/cluster/") ||
		route.Method == http.MethodGet && (route.Access == edge.AccessPublic || route.Path == "/accounts/whoami")
}
