package effects

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// operation is an operation of the API with the fields that an attacker can set.
type operation struct {
	*requests.Operation
	fields []*field
	// fieldAt has the fields by the At of their places.
	fieldAt map[string]*field
	// main is the DID that a request is mainly about, or nil.
	main *field
}

// field is a value of a request, or two values that only make sense together, such as scope and name.
type field struct {
	requests.Place          // of the first value
	keys           []string // the names of the values
}

// undescribed has the shapes of fields that the document leaves open, as Rucio's does, by their name.
// Shape.AddExample describes the format.
var undescribed = map[string]string{
	"dids":              `[{"*scope": "", "*name": "", "*bytes": "", "adler32": "", "md5": "", "pfn": "", "meta": {"*datatype": ""}}]`,
	"replicas":          `[{"*scope": "", "*name": "", "*rse": ""}]`,
	"pfns":              `[""]`,
	"meta":              `{"*datatype": "", "account": "", "purge_replicas": "", "lifetime": "", "events": ""}`,
	"rules":             `[{"*copies": "", "*rse_expression": "", "account": "", "locked": "", "purge_replicas": ""}]`,
	"override":          `{"account": "", "locked": "", "purge_replicas": "", "subscription_id": "", "dids": [{"*scope": "", "*name": ""}]}`,
	"replication_rules": `[{"*copies": "", "*rse_expression": "", "*activity": "", "account": "", "locked": ""}]`,
	"filter":            `{"*datatype": [""]}`,
}

// moreFields has fields of bodies that the document does not list, or that a request needs although it does not say so.
var moreFields = map[string]string{
	"POST /dids":                     `[{"dids": ` + undescribed["dids"] + `}]`,
	"POST /dids/attachments":         `[{"*dids": ` + undescribed["dids"] + `}]`,
	"POST /dids/{scope}/{name}/dids": `{"*dids": ` + undescribed["dids"] + `}`,
	"POST /replicas":                 `{"*files": [{"*bytes": "", "*adler32": ""}]}`,
	"POST /replicas/suspicious":      `{"*reason": "", "*replicas": ` + undescribed["replicas"] + `}`,
	"POST /replicas/quarantine":      `{"*rse": ""}`,
	"PUT /accounts/{account}":        `{"*email": "", "status": ""}`,
	"PUT /rses/{rse}":                `{"*availability_write": ""}`,
	"POST /config":                   `{"*scrub": {"NORTH": "", "SOUTH": ""}}`,
	"POST /subscriptions/{account}/{subscription}": `{"*options": {"*filter": ` + undescribed["filter"] + `, "*replication_rules": ` +
		undescribed["replication_rules"] + `, "*comments": "", "*lifetime": "", "*retroactive": ""}}`,
}

// together are fields that get their values together.
var together = [][]string{
	{"scope", "name"}, {"input_scope", "input_name"}, {"output_scope", "output_name"}, {"identity", "authtype"}, {"identity", "type"},
}

// aboutServing are the query parameters that say how a request is served, not what it is about. So do most headers.
var aboutServing = []string{"consistency", "max_stale", "page_size", "after", "limit", "heartbeat", "until", "index"}

// readOperations returns all operations of the document, in order.
func readOperations(t *testing.T) (all []*operation) {
	described, err := requests.ReadOperations()
	require.NoError(t, err)
	for _, o := range described {
		o.Parameters = attackedParameters(o)
		if o.Body != nil {
			describeOpenFields(t, o.Body)
		}
		if more := moreFields[o.String()]; more != "" {
			o.Body = cmp.Or(o.Body, &requests.Shape{})
			require.NoError(t, o.Body.AddExample(more))
		}
		all = append(all, newOperation(o))
	}
	return all
}

// attackedParameters returns the parameters that say what a request is about. They get their values by name, whatever their type.
func attackedParameters(o *requests.Operation) (all []requests.Parameter) {
	add := func(in requests.Part, name string, required bool) {
		all = append(all, requests.Parameter{In: in, Shape: &requests.Shape{Name: name, Required: required}})
	}
	for _, p := range o.Parameters {
		if p.In == requests.InPath || p.In == requests.InQuery && !slices.Contains(aboutServing, p.Name) || p.Name == "X-Rucio-Account" {
			add(p.In, p.Name, p.Required || p.Name == "follow")
		}
	}
	if strings.HasSuffix(o.Path, "/userpass") {
		for _, name := range []string{"X-Rucio-Email", "X-Rucio-Password", "X-Rucio-Username"} {
			add(requests.InHeader, name, true)
		}
	}
	return all
}

// describeOpenFields gives the fields inside a shape their descriptions from undescribed.
func describeOpenFields(t *testing.T, s *requests.Shape) {
	if s.Item != nil {
		describeOpenFields(t, s.Item)
	}
	for _, f := range s.Fields {
		describeOpenFields(t, f)
		if example := undescribed[f.Name]; example != "" && f.Fields == nil && (f.Item == nil || f.Item.Fields == nil) {
			*f = requests.Shape{Name: f.Name, Required: f.Required}
			require.NoError(t, f.AddExample(example))
		}
	}
}

func newOperation(described *requests.Operation) *operation {
	o := &operation{Operation: described, fieldAt: map[string]*field{}}
	values := slices.DeleteFunc(described.Places(), func(p requests.Place) bool { return !p.IsValue() || p.IsFree() })
	for _, p := range values {
		o.fieldAt[p.At] = &field{Place: p, keys: []string{p.Name}}
	}
	for _, keys := range together {
		o.joinFields(values, keys)
	}
	for _, p := range values {
		if f := o.fieldAt[p.At]; f.At == p.At {
			o.fields = append(o.fields, f)
			if f.isDID() && f.Name != "input_scope" && isAlwaysSent(p) && (o.main == nil || p.Depth < o.main.Depth) {
				o.main = f
			}
		}
	}
	return o
}

// joinFields makes one field of each two neighbours that have the given names.
func (o *operation) joinFields(values []requests.Place, keys []string) {
	for _, first := range values {
		second := strings.TrimSuffix(first.At, keys[0]) + keys[1]
		if first.In == requests.InPath {
			second = "{" + keys[1] + "}"
		}
		if first.Name == keys[0] && o.fieldAt[second] != nil {
			o.fieldAt[first.At].keys, o.fieldAt[second] = keys, o.fieldAt[first.At]
		}
	}
}

// isAlwaysSent reports whether a place and all fields around it are required.
func isAlwaysSent(p requests.Place) bool {
	if p.Parent == nil {
		return p.Required || p.In == requests.InBody
	}
	return (p.Required || p.Parent.Kind == requests.Array) && isAlwaysSent(*p.Parent)
}

func (f *field) isDID() bool { return len(f.keys) == 2 && strings.HasSuffix(f.Name, "scope") }
