package openapi

import (
	"cmp"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"
)

// call is an operation with its arguments, for the program in testdata/client.
type call struct {
	ID    string
	Path  []string
	Query map[string]any
	Body  any `json:",omitempty"`
}

// covered matches the paths of the operations on replicas, DIDs, rules and quotas.
var covered = regexp.MustCompile(`^/(replicas|dids|rules|locks|accountlimits|accounts/\{account\}/(limits|usage|rules)|requests/metrics)\b`)

// pathValues replace the examples of a path's variables: an account with unlimited quotas, and the last rule that was added.
var pathValues = map[string]any{"account": "root", "rule": "RULE"}

// pathDefaults are for variables without an example.
var pathDefaults = map[string]any{"scope": "example", "name": "run", "rse": "EXAMPLE_B", "expression": "EXAMPLE_A|EXAMPLE_B"}

// callsOf returns a call of each covered operation that can succeed, with the document's examples.
func callsOf(t *testing.T, text []byte) (calls []call) {
	t.Helper()
	document, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	byID := map[string]call{}
	for path, item := range document.Paths.Map() {
		for _, o := range item.Operations() {
			if covered.MatchString(path) && !strings.HasPrefix(o.Summary, "Always ") {
				byID[o.OperationID] = newCall(path, o)
			}
		}
	}
	examples, err := os.ReadFile("../../httpapi/openapi/examples.yml")
	require.NoError(t, err)
	for _, found := range regexp.MustCompile(`operation: (\w+)`).FindAllStringSubmatch(string(examples), -1) {
		if c, wanted := byID[found[1]]; wanted {
			calls = append(calls, c)
			delete(byID, c.ID)
		}
	}
	for _, id := range slices.Backward(slices.Sorted(maps.Keys(byID))) { // list... and get... before delete...
		calls = append(calls, byID[id])
	}
	return calls
}

func newCall(path string, o *openapi3.Operation) call {
	c := call{ID: o.OperationID, Query: map[string]any{}}
	for _, variable := range regexp.MustCompile(`\{(\w+)\}`).FindAllStringSubmatch(path, -1) {
		name := variable[1]
		c.Path = append(c.Path, cmp.Or(pathValues[name], o.Parameters.GetByInAndName("path", name).Example, pathDefaults[name]).(string))
	}
	for _, p := range o.Parameters {
		if p.Value.In == "query" && p.Value.Example != nil {
			c.Query[p.Value.Name] = p.Value.Example
		}
	}
	if o.RequestBody != nil {
		c.Body = o.RequestBody.Value.Content.Get("application/json").Example
	}
	return c
}
