package growth

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/httpapi"
)

// route is an operation of the API, or a page or form of the console.
type route struct {
	method, path string
	parameters   []parameter
	body         *openapi3.Schema
	fields       []form.Field
}

type parameter struct {
	name             string
	inPath, required bool
	schema           *openapi3.Schema
}

func (r *route) String() string { return r.method + " " + r.path }

func (r *route) isPage() bool { return strings.HasPrefix(r.path, "/ui/") }

// apiRoutes returns the operations of the OpenAPI document: reads first, and deletions last.
func apiRoutes(t *testing.T) (all []*route) {
	text, err := httpapi.OpenAPI()
	require.NoError(t, err)
	document, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	for path, item := range document.Paths.Map() {
		for method, o := range item.Operations() {
			r := &route{method: method, path: path}
			for _, p := range slices.Concat(item.Parameters, o.Parameters) {
				if p := p.Value; (p.In == "path" || p.In == "query") && p.Schema != nil {
					r.parameters = append(r.parameters, parameter{p.Name, p.In == "path", p.Required, p.Schema.Value})
				}
			}
			if o.RequestBody != nil {
				if content := o.RequestBody.Value.Content.Get("application/json"); content != nil && content.Schema != nil {
					r.body = content.Schema.Value
				}
			}
			if example, found := examples[r.String()]; found {
				var body any
				require.NoError(t, json.Unmarshal([]byte(example), &body))
				r.body = schemaOf(body)
			}
			all = append(all, r)
		}
	}
	order := map[string]int{"POST": 1, "PUT": 2, "DELETE": 3}
	slices.SortFunc(all, func(a, b *route) int {
		return cmp.Or(order[a.method]-order[b.method], strings.Compare(a.String(), b.String()))
	})
	return all
}

// examples are bodies for the routes whose description is too loose to make a valid one. An empty text gets its usual value.
var examples = map[string]string{
	"POST /dids":              `[{"scope": "", "name": "", "type": "", "meta": {}}]`,
	"POST /dids/attachments":  `{"ignore_duplicate": true, "attachments": [{"scope": "", "name": "d1", "dids": [{"scope": "", "name": ""}]}]}`,
	"POST /dirac/addfiles":    `{"lfns": [{"lfn": "/s/top/d/f", "rse": "", "bytes": 1, "adler32": ""}]}`,
	"POST /replicas/bad":      `{"replicas": [{"scope": "", "name": "", "rse": "TAPE"}], "reason": ""}`,
	"POST /replicas/bad/pfns": `{"pfns": [""], "state": "BAD", "reason": ""}`,
	"PUT /replicas":           `{"rse": "", "files": [{"scope": "", "name": "", "state": "A"}]}`,
	"POST /subscriptions/{account}/{subscription}": `{"options": {"filter": {"pattern": "never", "scope": [""], "note": [""]}, "comments": "",
		"replication_rules": [{"copies": 1, "rse_expression": "", "activity": ""}], "lifetime": 1, "retroactive": false, "dry_run": false}}`,
}

// exampleKey is where a schema keeps the text of an example.
const exampleKey = "x-growth"

// schemaOf returns a schema that requires all fields of an example.
func schemaOf(example any) *openapi3.Schema {
	s := openapi3.NewStringSchema()
	switch value := example.(type) {
	case map[string]any:
		s = openapi3.NewObjectSchema()
		for key, field := range value {
			s.WithProperty(key, schemaOf(field)).Required = append(s.Required, key)
		}
	case []any:
		s = openapi3.NewArraySchema().WithItems(schemaOf(value[0]))
	case float64:
		s = openapi3.NewIntegerSchema()
	case bool:
		s = openapi3.NewBoolSchema().WithDefault(value)
	case string:
		s.Extensions = map[string]any{exampleKey: value}
	}
	return s
}

var (
	pageRow       = regexp.MustCompile(`(?m)^\t\t"([^"]+)": +(\w+),$`)
	pageParameter = regexp.MustCompile(`(?:Query|uery(?:\(\))?\.Get)\("(\w+)"\)`)
	pathVariable  = regexp.MustCompile(`\{(\w+)\}`)
)

// consolePages returns the pages in the console's table. A page gets the parameters that the file of its handler reads,
// or with -long all that the console reads.
func consolePages(t *testing.T) (all []*route) {
	names, err := filepath.Glob("../../console/*.go")
	require.NoError(t, err)
	sources := map[string]string{}
	for _, name := range names {
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		sources[filepath.Base(name)] = string(text)
	}
	for _, row := range pageRow.FindAllStringSubmatch(sources["console.go"], -1) {
		r := &route{method: "GET", path: "/ui/" + strings.NewReplacer("{$}", "", "...", "").Replace(row[1])}
		for _, variable := range pathVariable.FindAllStringSubmatch(r.path, -1) {
			r.parameters = append(r.parameters, parameter{variable[1], true, true, openapi3.NewStringSchema()})
		}
		read := map[string]bool{"after": true}
		for _, text := range sources {
			if *long || strings.Contains(text, "\nfunc "+row[2]+"(") {
				for _, match := range pageParameter.FindAllStringSubmatch(text, -1) {
					read[match[1]] = true
				}
			}
		}
		for _, name := range slices.Sorted(maps.Keys(read)) {
			r.parameters = append(r.parameters, parameter{name: name, schema: openapi3.NewStringSchema()})
		}
		all = append(all, r)
	}
	require.Greater(t, len(all), 20, "the table of pages was not found")
	return all
}

// dimension is a part of a request that can grow.
type dimension struct {
	kind  string
	at    string // ?parameter, {variable}, or the path of a field such as .files[].name
	large int
}

// The kinds of dimensions.
const (
	text     = "text"     // its length; in a list, that of the first item
	items    = "items"    // of a list, or keys of a free object
	repeated = "repeated" // a parameter comes many times
	commas   = "commas"   // a parameter has a list of values
)

func (d dimension) String() string { return fmt.Sprintf("%s %s (%d)", d.kind, d.at, d.large) }

func (p parameter) at() string {
	if p.inPath {
		return "{" + p.name + "}"
	}
	return "?" + p.name
}

// dimensions returns all that can grow in a request. A text grows up to the usual limit of names, and far beyond it.
func (r *route) dimensions(mostItems int) (all []dimension) {
	room := 60_000 // in an address
	if r.isPage() {
		room = 15_000
	}
	texts := func(at string) { all = append(all, dimension{text, at, 240}, dimension{text, at, 15_000}) }
	for _, p := range r.parameters {
		if kind := kindOf(p.schema); kind != "string" && kind != "array" {
			continue
		}
		if texts(p.at()); !p.inPath {
			size := len(url.QueryEscape(usual(p.name, p.schema))) + 1
			all = append(all, dimension{repeated, p.at(), room / (size + len(p.name) + 1)}, dimension{commas, p.at(), room / size})
		}
	}
	var walk func(at string, s *openapi3.Schema)
	walk = func(at string, s *openapi3.Schema) {
		switch s = resolved(s); {
		case strings.Count(at, ".") > 3:
		case kindOf(s) == "array" && s.Items != nil:
			all = append(all, dimension{items, at, mostItems})
			walk(at+"[]", s.Items.Value)
		case kindOf(s) == "object" && len(s.Properties) == 0:
			all = append(all, dimension{items, at, mostItems})
			texts(at + ".*")
		case kindOf(s) == "object":
			for _, key := range slices.Sorted(maps.Keys(s.Properties)) {
				walk(at+"."+key, s.Properties[key].Value)
			}
		case kindOf(s) == "string" && len(s.Enum) == 0:
			texts(at)
		}
	}
	if r.body != nil {
		walk("", r.body)
	}
	return all
}

// resolved returns the first alternative of a schema, or the union of its parts.
func resolved(s *openapi3.Schema) *openapi3.Schema {
	if some := slices.Concat(s.OneOf, s.AnyOf); len(some) > 0 && len(s.Properties) == 0 {
		return resolved(some[0].Value)
	}
	if len(s.AllOf) == 0 {
		return s
	}
	union := &openapi3.Schema{Properties: openapi3.Schemas{}, Required: s.Required}
	maps.Copy(union.Properties, s.Properties)
	for _, part := range s.AllOf {
		p := resolved(part.Value)
		maps.Copy(union.Properties, p.Properties)
		union.Type, union.Items, union.Required = p.Type, p.Items, slices.Concat(union.Required, p.Required)
	}
	return union
}

func kindOf(s *openapi3.Schema) string {
	switch s = resolved(s); {
	case len(s.Properties) > 0:
		return "object"
	case s.Type == nil || len(s.Type.Slice()) == 0:
		return "string"
	}
	return s.Type.Slice()[0]
}
