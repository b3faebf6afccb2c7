package growth

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// route is an operation of the API, or a page or form of the console.
type route struct {
	*requests.Operation
	fields []form.Field // of a form
}

func consoleRoute(method, path string, fields ...form.Field) *route {
	return &route{Operation: &requests.Operation{Method: method, Path: "/ui/" + path}, fields: fields}
}

func (r *route) isPage() bool { return strings.HasPrefix(r.Path, "/ui/") }

// apiRoutes returns the operations of the OpenAPI document: reads first, and deletions last.
func apiRoutes(t *testing.T) (all []*route) {
	operations, err := requests.ReadOperations()
	require.NoError(t, err)
	for _, o := range operations {
		if example, found := examples[o.String()]; found {
			o.Body = &requests.Shape{}
			require.NoError(t, o.Body.AddExample(example))
		}
		all = append(all, &route{Operation: o})
	}
	order := map[string]int{"POST": 1, "PUT": 2, "DELETE": 3}
	slices.SortFunc(all, func(a, b *route) int {
		return cmp.Or(order[a.Method]-order[b.Method], strings.Compare(a.String(), b.String()))
	})
	return all
}

// examples are bodies for the routes whose description is too loose to make a valid one. An empty text gets its usual value.
var examples = map[string]string{
	"POST /dids":              `[{"*scope": "", "*name": "", "*type": "", "*meta": {}}]`,
	"POST /dids/attachments":  `{"*ignore_duplicate": true, "*attachments": [{"*scope": "", "*name": "d1", "*dids": [{"*scope": "", "*name": ""}]}]}`,
	"POST /dirac/addfiles":    `{"*lfns": [{"*lfn": "/s/top/d/f", "*rse": "", "*bytes": 1, "*adler32": ""}]}`,
	"POST /replicas/bad":      `{"*replicas": [{"*scope": "", "*name": "", "*rse": "TAPE"}], "*reason": ""}`,
	"POST /replicas/bad/pfns": `{"*pfns": [""], "*state": "BAD", "*reason": ""}`,
	"PUT /replicas":           `{"*rse": "", "*files": [{"*scope": "", "*name": "", "*state": "A"}]}`,
	"POST /subscriptions/{account}/{subscription}": `{"*options": {"*filter": {"*pattern": "never", "*scope": [""], "*note": [""]}, "*comments": "",
		"*replication_rules": [{"*copies": 1, "*rse_expression": "", "*activity": ""}], "*lifetime": 1, "*retroactive": false, "*dry_run": false}}`,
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
		r := consoleRoute("GET", strings.NewReplacer("{$}", "", "...", "").Replace(row[1]))
		for _, variable := range pathVariable.FindAllStringSubmatch(r.Path, -1) {
			r.Parameters = append(r.Parameters, requests.Parameter{In: requests.InPath, Shape: &requests.Shape{Name: variable[1]}})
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
			r.Parameters = append(r.Parameters, requests.Parameter{In: requests.InQuery, Shape: &requests.Shape{Name: name}})
		}
		all = append(all, r)
	}
	require.Greater(t, len(all), 20, "the table of pages was not found")
	return all
}

// dimension is a part of a request that can grow.
type dimension struct {
	kind  string
	at    string // as in requests.Place, or the name of a form's field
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

// dimensions returns all that can grow in a request. A text grows up to the usual limit of names, and far beyond it.
func (r *route) dimensions(mostItems int) (all []dimension) {
	room := 60_000 // in an address
	if r.isPage() {
		room = 15_000
	}
	for _, p := range r.Places() {
		texts := []dimension{{text, p.At, 240}, {text, p.At, 15_000}}
		isText := p.Kind == requests.Text || p.Kind == ""
		switch {
		case p.In == requests.InHeader, strings.Count(strings.TrimSuffix(p.At, ".*"), ".") > 3:
		case p.In == requests.InPath && isText:
			all = append(all, texts...)
		case p.In == requests.InQuery && (isText || p.Kind == requests.Array):
			size := len(url.QueryEscape(usual(p))) + 1
			all = append(all, texts...)
			all = append(all, dimension{repeated, p.At, room / (size + len(p.Name) + 1)}, dimension{commas, p.At, room / size})
		case p.In != requests.InBody:
		case p.Item != nil, p.Kind == requests.Object && len(p.Fields) == 0:
			all = append(all, dimension{items, p.At, mostItems})
		case isText && len(p.Enum) == 0:
			all = append(all, texts...)
		}
	}
	return all
}
