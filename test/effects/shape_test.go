package effects

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi"
)

// shape is a part of a request: an object with fields, a list of one item, or a value.
type shape struct {
	// keys are the name of the field. A value has several if they only make sense together, such as scope and name.
	keys     []string
	required bool
	fields   []*shape
	item     *shape
	enum     []any
	kind     string
}

// operation is one method of one path. Its shape has the fields path, query, header and body.
type operation struct {
	method, path string
	shape        *shape
}

func (o *operation) String() string { return o.method + " " + o.path }

// undescribed has the shapes of fields that the document leaves open, as Rucio's does, by their name.
// A star marks a required field.
var undescribed = map[string]string{
	"dids":              `[{"*scope": 0, "*name": 0, "*bytes": 0, "adler32": 0, "md5": 0, "pfn": 0, "meta": {"*datatype": 0}}]`,
	"replicas":          `[{"*scope": 0, "*name": 0, "*rse": 0}]`,
	"pfns":              `[0]`,
	"meta":              `{"*datatype": 0, "account": 0, "purge_replicas": 0, "lifetime": 0, "events": 0}`,
	"rules":             `[{"*copies": 0, "*rse_expression": 0, "account": 0, "locked": 0, "purge_replicas": 0}]`,
	"override":          `{"account": 0, "locked": 0, "purge_replicas": 0, "subscription_id": 0, "dids": [{"*scope": 0, "*name": 0}]}`,
	"replication_rules": `[{"*copies": 0, "*rse_expression": 0, "*activity": 0, "account": 0, "locked": 0}]`,
	"filter":            `{"*datatype": [0]}`,
}

// moreFields has fields of bodies that the document does not list, or that a request needs although it does not say so.
var moreFields = map[string]string{
	"POST /dids": `[{"*type": 0, "account": 0, "rse": 0, "meta": ` + undescribed["meta"] + `, "dids": ` + undescribed["dids"] +
		`, "rules": ` + undescribed["rules"] + `}]`,
	"POST /dids/attachments":               `[{"*scope": 0, "*name": 0, "rse": 0, "*dids": ` + undescribed["dids"] + `}]`,
	"POST /dids/{scope}/{name}/dids":       `{"*dids": ` + undescribed["dids"] + `}`,
	"POST /dids/{scope}/{name}/meta/{key}": `{"recursive": 0}`,
	"POST /replicas":                       `{"*files": [{"*bytes": 0, "*adler32": 0}]}`,
	"POST /replicas/suspicious":            `{"*reason": 0, "*replicas": ` + undescribed["replicas"] + `}`,
	"POST /replicas/quarantine":            `{"*rse": 0}`,
	"POST /accounts/{account}/identities":  `{"*email": 0}`,
	"PUT /accounts/{account}":              `{"*email": 0, "status": 0}`,
	"PUT /rses/{rse}":                      `{"*availability_write": 0}`,
	"POST /config":                         `{"*scrub": {"NORTH": 0, "SOUTH": 0}}`,
	"POST /subscriptions/{account}/{subscription}": `{"*options": {"*filter": ` + undescribed["filter"] + `, "*replication_rules": ` +
		undescribed["replication_rules"] + `, "*comments": 0, "*lifetime": 0, "*retroactive": 0}}`,
}

// together are fields that get their values together.
var together = [][]string{
	{"scope", "name"}, {"input_scope", "input_name"}, {"output_scope", "output_name"}, {"identity", "authtype"}, {"identity", "type"},
}

// readOperations returns all operations of the document, in order.
func readOperations(t *testing.T) (all []*operation) {
	text, err := httpapi.OpenAPI()
	require.NoError(t, err)
	document, err := openapi3.NewLoader().LoadFromData(text)
	require.NoError(t, err)
	paths := document.Paths.Map()
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		described := paths[path].Operations()
		for _, method := range slices.Sorted(maps.Keys(described)) {
			o := &operation{method: method, path: path, shape: shapeOfParameters(described[method].Parameters)}
			if body := described[method].RequestBody; body != nil && body.Value.Content.Get("application/json") != nil {
				o.shape.field("body").merge(shapeOfSchema("", body.Value.Content.Get("application/json").Schema.Value, 6))
				o.shape.field("body").required = true
			}
			if more := moreFields[o.String()]; more != "" {
				o.shape.field("body").merge(parseShape(more))
			}
			if strings.HasSuffix(path, "/userpass") {
				o.shape.field("header").merge(parseShape(`{"*X-Rucio-Username": 0, "*X-Rucio-Password": 0, "*X-Rucio-Email": 0}`))
			}
			o.shape.group()
			all = append(all, o)
		}
	}
	return all
}

func shapeOfParameters(parameters openapi3.Parameters) *shape {
	s := parseShape(`{"*path": {}, "*query": {}, "*header": {}}`)
	for _, p := range parameters {
		// The other headers say how a request is served, not what it is about.
		if in, name := p.Value.In, p.Value.Name; in == "path" || in == "query" && !slices.Contains(aboutServing, name) || name == "X-Rucio-Account" {
			s.field(in).field(name).required = p.Value.Required || name == "follow"
		}
	}
	return s
}

var aboutServing = []string{"consistency", "max_stale", "page_size", "after", "limit", "heartbeat", "until", "index"}

func shapeOfSchema(name string, schema *openapi3.Schema, depth int) *shape {
	s := &shape{enum: schema.Enum}
	if schema.Type != nil && len(schema.Type.Slice()) > 0 {
		s.kind = schema.Type.Slice()[0]
	}
	if depth == 0 {
		return s
	}
	for _, part := range slices.Concat(schema.AllOf, schema.OneOf[:min(1, len(schema.OneOf))], schema.AnyOf[:min(1, len(schema.AnyOf))]) {
		s.merge(shapeOfSchema(name, part.Value, depth-1))
	}
	for _, key := range slices.Sorted(maps.Keys(schema.Properties)) {
		s.field(key).merge(shapeOfSchema(key, schema.Properties[key].Value, depth-1))
		s.field(key).required = slices.Contains(schema.Required, key)
	}
	if schema.Items != nil {
		s.item = shapeOfSchema("", schema.Items.Value, depth-1)
	}
	if open := undescribed[name]; open != "" && s.fields == nil && (s.item == nil || s.item.fields == nil) {
		return parseShape(open)
	}
	return s
}

func parseShape(text string) *shape {
	var example any
	if err := json.Unmarshal([]byte(text), &example); err != nil {
		panic(err)
	}
	return shapeOfExample(example)
}

func shapeOfExample(example any) *shape {
	s := &shape{}
	switch v := example.(type) {
	case []any:
		s.item = shapeOfExample(v[0])
	case map[string]any:
		s.kind = "object"
		for _, key := range slices.Sorted(maps.Keys(v)) {
			name, required := strings.CutPrefix(key, "*")
			s.field(name).merge(shapeOfExample(v[key]))
			s.field(name).required = required
		}
	}
	return s
}

// field returns the field with a name, which it adds if it is missing.
func (s *shape) field(name string) *shape {
	if i := s.index(name); i >= 0 {
		return s.fields[i]
	}
	s.fields = append(s.fields, &shape{keys: []string{name}})
	return s.fields[len(s.fields)-1]
}

func (s *shape) index(name string) int {
	return slices.IndexFunc(s.fields, func(f *shape) bool { return f.keys[0] == name })
}

func (s *shape) merge(other *shape) {
	s.required, s.enum = s.required || other.required, append(s.enum, other.enum...)
	if other.kind != "" {
		s.kind = other.kind
	}
	for _, f := range other.fields {
		s.field(f.keys[0]).merge(f)
	}
	if other.item != nil {
		if s.item == nil {
			s.item = &shape{}
		}
		s.item.merge(other.item)
	}
}

// group joins the fields that get their values together.
func (s *shape) group() {
	for _, keys := range together {
		if first, second := s.index(keys[0]), s.index(keys[1]); first >= 0 && second >= 0 {
			s.fields[first].keys = keys
			s.fields = slices.Delete(s.fields, second, second+1)
		}
	}
	for _, f := range s.fields {
		f.group()
	}
	if s.item != nil {
		s.item.keys = s.keys
		s.item.group()
	}
}

func (s *shape) isValue() bool { return s.fields == nil && s.item == nil && s.kind != "object" }

// values returns all values in a shape.
func (s *shape) values() (all []*shape) {
	if s.item != nil {
		return s.item.values()
	}
	if s.isValue() {
		return []*shape{s}
	}
	for _, f := range s.fields {
		all = append(all, f.values()...)
	}
	return all
}

func (s *shape) isDID() bool { return len(s.keys) == 2 && strings.HasSuffix(s.keys[0], "scope") }
