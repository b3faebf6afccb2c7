package httpapi

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

func TestReferenceOfRouteNames(t *testing.T) {
	document, variable := loadDocument(t), regexp.MustCompile(`[:*](\w+)`)

	var lines []string
	for _, r := range newTestServer(t).api.routes() {
		if r.Names == nil {
			continue
		}
		item := document.Paths.Value(variable.ReplaceAllString(r.Path, "{$1}"))
		require.NotNil(t, item, r.Path)

		if names := namesOfOperation(item.GetOperation(r.Method)); names != nil {
			lines = append(lines, r.Method+" "+r.Path+" "+strings.Join(names, " ")+"\n")
		}
	}

	slices.Sort(lines)
	testpage.Check(t, "route_names.txt", strings.Join(lines, ""))
}

// namesOfOperation returns the names of an operation in the notation of describedNames.
func namesOfOperation(operation *openapi3.Operation) (names []string) {
	for _, p := range operation.Parameters {
		if p.Value.In == openapi3.ParameterInQuery {
			names = append(names, "?"+p.Value.Name)
		}
	}

	if operation.RequestBody != nil {
		names = append(names, "{}")
		for _, media := range operation.RequestBody.Value.Content {
			names = append(names, keysOfSchema(media.Schema.Value)...)
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

func keysOfSchema(schema *openapi3.Schema) []string {
	keys := slices.Collect(maps.Keys(schema.Properties))
	if others := schema.AdditionalProperties; others.Schema != nil || (others.Has != nil && *others.Has) {
		keys = append(keys, "*")
	}

	for _, part := range slices.Concat(schema.AllOf, schema.OneOf, schema.AnyOf) {
		keys = append(keys, keysOfSchema(part.Value)...)
	}
	return keys
}

func TestListsOfNamesHaveOnlyServedRoutes(t *testing.T) {
	var routes, paths []string
	for _, r := range newTestServer(t).api.routes() {
		routes, paths = append(routes, r.Method+" "+r.Path), append(paths, r.Path)
	}

	assert.Subset(t, routes, slices.Concat(slices.Collect(maps.Keys(acceptedNames)), ruleLists))
	assert.Subset(t, paths, uncheckedPaths)
}

// A name that a handler reads, but that the route does not know, would be refused although it works. This test offers
// each route the names of all other routes. The response must list them all as ignored.
func TestHandlersReadOnlyKnownNames(t *testing.T) {
	const namesPerResponse = 16

	requests := checkedRequests(t, func(ts *testServer) { ts.allowUnknownNames() })
	var parameters, keys []string
	for _, r := range requests {
		parameters = slices.Concat(parameters, r.names.Parameters.Advised, r.names.Parameters.Accepted)
		keys = slices.Concat(keys, r.names.Keys.Advised, r.names.Keys.Accepted)
	}

	// These handlers refuse unknown names whatever the setting says.
	strictInQuery := append([]string{"GET /files/:scope", "POST /accounts/:account/api-keys/:key"}, ruleLists...)
	const strictInBody = "POST /accounts/:account/api-keys/:key"

	for _, r := range requests {
		if r.send(r.target, r.body).Code >= 400 {
			continue // a refusal lists no ignored names
		}

		if !slices.Contains(strictInQuery, r.route()) {
			for names := range slices.Chunk(foreignNames(parameters, r.names.Parameters), namesPerResponse) {
				values := map[string]string{"page_size": "1", "limit": "1", "page_time": "1s"}
				got := r.send(withParameters(r.target, names, values), r.body)
				assert.Subset(t, strings.Split(got.Header().Get(edge.HeaderIgnored), ", "), names, "%s: %s", r.route(), got.Body)
			}
		}

		if r.names.ReadsBody && !r.hasList() && r.route() != strictInBody {
			for names := range slices.Chunk(foreignNames(keys, r.names.Keys), namesPerResponse) {
				got := r.send(r.target, withKeys(r.body, names...))
				assert.Subset(t, strings.Split(got.Header().Get(edge.HeaderIgnored), ", "), names, "%s: %s", r.route(), got.Body)
			}
		}
	}
}

// foreignNames returns those of all names that a route refuses. It leaves out the cursor, which needs a valid value.
func foreignNames(all []string, known edge.Names) []string {
	if known.Any {
		return nil
	}

	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(all))), func(name string) bool {
		return name == "after" || slices.Contains(known.Advised, name) || slices.Contains(known.Accepted, name)
	})
}
