package httpapi

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

const routesIntroduction = "# Routes\n\n" +
	"This page lists every route of the HTTP API. [The API](../use/api.md) explains the conventions.\n" +
	"Every node serves the parameters, bodies and responses of each route at `/docs`, and as an OpenAPI document at `/openapi.json`.\n\n" +
	"The column \"who\" names the widest group of callers that the default [permissions](permissions.md) can allow.\n" +
	"Some routes accept only some of these callers, depending on the RSE, scope or account that the request names.\n" +
	"[Applications](permissions.md#applications) may also change their own replicas and rules.\n"

var roleNames = map[roleSet]string{
	everybody: "no token needed", anyAccount: "any account", scopeOwners: "owner, admins", adminsOnly: "admins", rootOnly: "root",
}

func TestReferenceOfRoutes(t *testing.T) {
	variable := regexp.MustCompile(`[:*](\w+)`)
	callers := map[string]roleSet{}
	for _, row := range roleRows {
		name := row.method + " " + variable.ReplaceAllString(row.path, "{$1}")
		if before, found := callers[name]; !found || row.may < before {
			callers[name] = row.may
		}
	}

	// Routes with the same callers and purpose share a row.
	type description struct{ who, purpose string }
	sections, routes := map[string][]description{}, map[description][]string{}
	paths := loadDocument(t).Paths.Map()
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		operations := paths[path].Operations()
		for _, method := range slices.Sorted(maps.Keys(operations)) {
			name, operation := method+" "+path, operations[method]
			require.Contains(t, callers, name)
			row := description{roleNames[callers[name]], testpage.Prose(operation.Summary)}
			if routes[row] == nil {
				sections[operation.Tags[0]] = append(sections[operation.Tags[0]], row)
			}
			routes[row] = append(routes[row], testpage.Code(name))
		}
	}

	var page strings.Builder
	page.WriteString(routesIntroduction)
	for _, tag := range slices.Sorted(maps.Keys(sections)) {
		page.WriteString("\n## " + tag + "\n\n" + testpage.Header("route", "who", "purpose"))
		for _, row := range sections[tag] {
			page.WriteString(testpage.Row(strings.Join(routes[row], ", "), row.who, row.purpose))
		}
	}
	testpage.Check(t, "../docs/reference/routes.md", page.String())
}
