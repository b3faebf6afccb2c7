package httpapi

import (
	_ "embed"
	"net/http"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/storage/rules"
)

// describedNames has a line "METHOD PATH NAME..." per route, with the names of its OpenAPI description. It is generated,
// because building that description would take longer than the rest of a node's start.
//
// "?name" is a query parameter, and any other name a key at the top of the body. "{}" says that the handler reads a body.
// The name "*" stands for all names.
//
//go:embed route_names.txt
var describedNames string

// acceptedNames lists, in the same notation, the known names that the description lacks.
var acceptedNames = map[string]string{
	// Rucio's server reads these names, or its clients and tests send them.
	"DELETE /accounts/:account/attr/:key":              "key value",
	"GET /dids/new":                                    "?type",
	"GET /redirect/:scope/*name":                       redirectNames,
	"GET /redirect/:scope/*name/metalink":              redirectNames + " " + pageNames,
	"GET /rules/:rule":                                 "{} estimate_ttc",
	"GET /subscriptions/:account/:subscription/rules":  "?state",
	"POST /accounts/:account/attr/:key":                "key",
	"POST /replicas/bad/dids":                          "expires_at",
	"POST /replicas/list":                              "unavailable",
	"POST /rses/:rse/protocols/:scheme":                protocolColumns,
	"POST /rules/:rule/move":                           "rule_id activity source_replica_expression",
	"POST /subscriptions/:account/:subscription":       "filter replication_rules comments lifetime retroactive priority",
	"PUT /requests/transfer_limits":                    "volume deadline transfers waitings",
	"PUT /rses/:rse/protocols/:scheme":                 protocolColumns,
	"PUT /rses/:rse/protocols/:scheme/:hostname":       protocolColumns,
	"PUT /rses/:rse/protocols/:scheme/:hostname/:port": protocolColumns,

	// The handlers share code that reads these names.
	"GET /accounts/:account/api-keys":           pageNames,
	"GET /accounts/:account/attr/:key":          "?account_status",
	"GET /accounts/:account/usage/history/:rse": pageNames,
	"GET /cluster/signing-keys":                 pageNames,
	"GET /deletions/storages":                   pageNames,
	"GET /identities/:identity/:type/accounts":  pageNames,
	"GET /identities/accounts":                  pageNames,
	"GET /replicas/:scope/*name/datasets_vp":    "?first_files",
	"GET /reports/growth":                       pageNames,
	"GET /rules/:rule/neighbours":               pageNames,
	"GET /trash/usage":                          pageNames,
	"POST /replicas/tombstone":                  "?tombstone tombstone",
	"PUT /cluster/leader":                       "force",

	// Every other parameter is a condition on attributes or metadata.
	"GET /accounts":                "?*",
	"GET /dids/:scope/dids/search": "?*",

	// The handlers refuse other keys themselves, with the error classes that Rucio's clients expect.
	"POST /dids/:scope/*name/dids":  "*",
	"POST /import":                  "*",
	"PUT /accounts/:account":        "*",
	"PUT /dids/:scope/*name/status": "*",
	"PUT /rses/:rse":                "*",
}

const (
	pageNames = "?page_size ?after"
	// redirectNames are Rucio's names for the client's location, and the options of a list of replicas.
	redirectNames = "?ip ?fqdn ?limit ?versions"
	// protocolColumns are the further columns of a protocol in Rucio's database, whose server accepts each as a key.
	protocolColumns = `scheme rse_id read_lan write_lan delete_lan read_wan write_wan delete_wan
		third_party_copy_read third_party_copy_write`
)

// ruleLists are the routes that filter rules by any of their fields.
var ruleLists = []string{"GET /rules", "GET /accounts/:account/rules"}

// uncheckedPaths accept any name, as do the paths below /auth: those of probes and traces, and of the movers' jobs.
var uncheckedPaths = []string{
	"/ping", "/healthz", "/readyz", "/metrics", "/traces",
	"/transfers/lease", "/transfers/renew", "/transfers/report", "/deletions/lease", "/deletions/report",
	"/trash/lease", "/trash/add", "/trash/report",
}

// checksNames reports whether a route refuses the names that it does not know.
func checksNames(r *edge.Route) bool {
	isUnchecked := strings.HasPrefix(r.Path, "/auth/") || slices.Contains(uncheckedPaths, r.Path)
	return r.Access != edge.NotServed && !isUnchecked
}

// withNames gives the routes the names that they know.
func withNames(routes []edge.Route) []edge.Route {
	described := map[string][]string{}
	for line := range strings.Lines(describedNames) {
		if words := strings.Fields(line); len(words) > 2 {
			described[words[0]+" "+words[1]] = words[2:]
		}
	}

	for i := range routes {
		if r := &routes[i]; checksNames(r) {
			r.Names = namesOf(r, described[r.Method+" "+r.Path])
		}
	}
	return routes
}

// namesOf returns all names of a route, given those of its description.
func namesOf(r *edge.Route, described []string) *edge.RouteNames {
	route := r.Method + " " + r.Path
	names := &edge.RouteNames{IsList: func(parameter string) bool { return isList(route, parameter) }}

	for _, word := range described {
		addName(names, word, true)
	}
	if slices.Contains(ruleLists, route) {
		for _, key := range rules.FilterKeys() {
			addName(names, "?"+key, true)
		}
	}

	accepted := strings.Fields(acceptedNames[route])
	hasPages := slices.Contains(slices.Concat(described, accepted), "?page_size")
	for _, word := range slices.Concat(accepted, commonNames(r, hasPages)) {
		addName(names, word, false)
	}
	return names
}

// listParameters has the query parameter of each route whose handler uses all its values.
var listParameters = map[string]string{
	"DELETE /replicas":                           rucio.KeyKeepCopies,
	"GET /accounts/:account/permissions/:action": "object",
	"GET /redirect/:scope/*name":                 "schemes",
	"GET /redirect/:scope/*name/metalink":        "schemes",
	"GET /rses/:rse/lfns2pfns":                   "lfn",
	"POST /replicas/tombstone":                   "tombstone",
}

// searchOptions are the parameters of the search for DIDs that are not conditions. The search itself judges repeated conditions.
var searchOptions = []string{"filters", "type", "limit", "offset", "long", "recursive"}

// isList reports whether a route uses all values of a repeated query parameter.
func isList(route, parameter string) bool {
	if route == "GET /dids/:scope/dids/search" {
		return !slices.Contains(searchOptions, parameter)
	}
	return listParameters[route] == parameter
}

// commonNames returns the names that a route knows from the conventions of the API.
func commonNames(r *edge.Route, hasPages bool) []string {
	// A write satisfies every consistency level.
	common := []string{"?" + edge.QueryLevel, "?" + edge.QueryMaxStale}

	if hasPages {
		common = append(common, "?page_time", "?limit")
	}

	// A write refuses a guard that it cannot honour, so only values such as dry_run=false are left.
	if r.Method != http.MethodGet && !r.Reads() {
		for _, guard := range []string{rucio.KeyDryRun, rucio.KeyIfVersion, rucio.KeyKeepCopies} {
			common = append(common, guard, "?"+guard)
		}
	}
	return common
}

// addName adds a word in the notation of describedNames.
func addName(names *edge.RouteNames, word string, isAdvised bool) {
	part := &names.Keys
	name, isParameter := strings.CutPrefix(word, "?")
	if isParameter {
		part = &names.Parameters
	}

	switch {
	case name == "{}":
		names.ReadsBody = true
	case name == "*":
		part.Any = true
	case slices.Contains(part.Advised, name):
	case isAdvised:
		part.Advised = append(part.Advised, name)
	default:
		part.Accepted = append(part.Accepted, name)
	}
}
