package httpapi

import (
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// unservedPaths are Rucio's routes that Dapple does not serve. They are in the routing table so that
// they are not mistaken for the name of a DID, and so that clients can tell a missing feature from a
// missing item.
var unservedPaths = [...]struct{ methods, path string }{
	{"GET", "/auth/gss"},
	{"GET", "/auth/ssh"},
	{"GET", "/auth/ssh_challenge_token"},
	{"GET", "/auth/saml"},

	{"PUT", "/identities/:account/gss"},

	{"GET POST DELETE", "/dids/:scope/*name/follow"},
	{"POST", "/dids/:scope/:name/:output_scope/:output_name/:files/sample"},

	{"GET", "/rses/:rse/qos_policy"},
	{"POST DELETE", "/rses/:rse/qos_policy/:policy"},
}

// unservedResources lists top-level paths of Rucio's API that Dapple serves in part or not at all. Any path below
// them that is missing from the routing table gets the "not served" error.
var unservedResources = [...]string{
	"heartbeats", "lifetime_exceptions",
	"meta_conventions", "nongrid_traces", "opendata", "requests", "vos",
}

// withUnserved returns the served routes followed by Rucio's routes that Dapple does not serve.
func withUnserved(served []edge.Route) []edge.Route {
	rows := slices.Clone(served)
	add := func(method, path string) {
		if !slices.ContainsFunc(served, func(r edge.Route) bool { return r.Method == method && r.Path == path }) {
			rows = append(rows, edge.Unserved(method, path))
		}
	}
	for _, row := range unservedPaths {
		for method := range strings.FieldsSeq(row.methods) {
			add(method, row.path)
		}
	}
	for _, resource := range unservedResources {
		for _, method := range [...]string{http.MethodGet, http.MethodPost, http.MethodPut, http.MethodDelete} {
			add(method, "/"+resource)
			add(method, "/"+resource+"/*rest")
		}
	}
	return rows
}
