package server

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// resolver finds the route of a request that gin's router cannot match: gin does not allow a variable with slashes,
// such as a DID name, to be followed by more segments. The resolver also explains why a path has no route. It is
// built once and only read afterwards.
type resolver struct {
	// templates holds the path templates by their first segment, in the order in which they are tried. Templates
	// without a *name variable come first, and among them a fixed segment precedes a variable at the same
	// position. Templates with a *name variable follow, the longest first.
	templates map[string][]*pathTemplate
}

// pathTemplate is the path of a route, such as /dids/:scope/*name, with its routes by method.
type pathTemplate struct {
	path     string
	segments []string
	// name is the index of the *name variable in segments, or -1 if there is none.
	name   int
	routes map[string]*edge.Route
}

// newResolver builds a resolver. It fails on a duplicate route, a missing handler or a malformed path.
func newResolver(routes []edge.Route) (*resolver, error) {
	byPath := map[string]*pathTemplate{}
	r := &resolver{templates: map[string][]*pathTemplate{}}
	for i := range routes {
		row := &routes[i]
		t := byPath[row.Path]
		if t == nil {
			t = newTemplate(row.Path)
			if t == nil {
				return nil, fmt.Errorf("route %s %s: malformed path", row.Method, row.Path)
			}
			byPath[row.Path] = t
			top := t.segments[0]
			r.templates[top] = append(r.templates[top], t)
		}
		if t.routes[row.Method] != nil || row.Handler == nil {
			return nil, fmt.Errorf("route %s %s: twice in the table, or without handler", row.Method, row.Path)
		}
		t.routes[row.Method] = row
	}
	for _, list := range r.templates {
		slices.SortStableFunc(list, compareTemplates)
	}
	return r, nil
}

func newTemplate(path string) *pathTemplate {
	t := &pathTemplate{path: path, name: -1, routes: map[string]*edge.Route{}}
	rest, rooted := strings.CutPrefix(path, "/")
	t.segments = strings.Split(rest, "/")
	if path == "/" {
		return t
	}
	if !rooted || isVariable(t.segments[0]) || slices.Contains(t.segments, "") {
		return nil
	}
	for i, segment := range t.segments {
		if segment[0] == '*' {
			if t.name >= 0 {
				return nil
			}
			t.name = i
		}
	}
	return t
}

// endsInName reports whether the template's last segment is the *name variable.
func (t *pathTemplate) endsInName() bool { return t.name == len(t.segments)-1 }

func isVariable(segment string) bool {
	return segment == "" || segment[0] == ':' || segment[0] == '*'
}

func compareTemplates(a, b *pathTemplate) int {
	if (a.name < 0) != (b.name < 0) {
		if a.name < 0 {
			return -1
		}
		return 1
	}
	if a.name >= 0 && len(a.segments) != len(b.segments) {
		return len(b.segments) - len(a.segments)
	}
	for i := range min(len(a.segments), len(b.segments)) {
		if va, vb := isVariable(a.segments[i]), isVariable(b.segments[i]); va != vb {
			if vb {
				return -1
			}
			return 1
		}
	}
	// Neither template takes precedence here: if their lengths differ, no path can match both. Compare the lengths
	// only to make the sort order total.
	return len(a.segments) - len(b.segments)
}

// resolve finds the route for a method and an escaped path, and decodes the path's variables. If there is no
// route, allow lists the methods that the path has, and is empty for an unknown path. If a path has only
// unserved routes, one of them is returned for any method.
//
// Templates are tried in order until one has the method: GET /dids/attachments lists a scope of that name. But
// a known suffix is never taken as part of a name: POST /dids/s/n/files does not create the DID n/files, which
// a client can write as n%2Ffiles.
func (r *resolver) resolve(method, raw string) (found *edge.Route, params gin.Params, allow []string) {
	if method == http.MethodHead {
		method = http.MethodGet
	}
	rest, rooted := strings.CutPrefix(raw, "/")
	// Rucio's client sends //dids/... if its rucio_host ends in a slash.
	rest = strings.TrimSuffix(strings.TrimLeft(rest, "/"), "/")
	segments := strings.Split(rest, "/")
	if !rooted {
		return nil, nil, nil
	}
	suffixed := false
	var lacking *edge.Route
	for _, t := range r.templates[segments[0]] {
		params, fits := t.match(segments)
		if !fits || (suffixed && t.endsInName()) {
			continue
		}
		suffixed = suffixed || t.name >= 0
		if found := t.routes[method]; found != nil {
			return found, params, nil
		}
		for m, row := range t.routes {
			if row.Access != edge.NotServed {
				allow = append(allow, m)
			} else if lacking == nil || m == http.MethodGet {
				lacking = row
			}
		}
	}
	if len(allow) == 0 && lacking != nil {
		return lacking, nil, nil
	}
	slices.Sort(allow)
	return nil, nil, slices.Compact(allow)
}

// match matches escaped path segments against the template, and returns its variables. An encoded slash does
// not split a segment.
func (t *pathTemplate) match(segments []string) (gin.Params, bool) {
	spare := len(segments) - len(t.segments)
	if spare < 0 || (t.name < 0 && spare > 0) || !t.matchLiterals(segments, spare) {
		return nil, false
	}
	var params gin.Params
	at := 0
	for i, want := range t.segments {
		got := segments[at]
		at++
		if i == t.name {
			got = strings.Join(segments[at-1:at+spare], "/")
			at += spare
		}
		// Skip the template's fixed segments: only variables have a value to decode. The template "/" has an empty
		// segment, which is fixed too.
		if want == "" || !isVariable(want) {
			continue
		}
		value, err := url.PathUnescape(got)
		if err != nil || got == "" {
			return nil, false
		}
		params = append(params, gin.Param{Key: want[1:], Value: value})
	}
	return params, true
}

// matchLiterals reports whether a request's path has the template's fixed (non-variable) segments. spare is the
// number of extra segments that the *name variable takes up. This cheap test runs before any variable is decoded,
// because most templates do not match.
func (t *pathTemplate) matchLiterals(segments []string, spare int) bool {
	for i, want := range t.segments {
		at := i
		if t.name >= 0 && i > t.name {
			at += spare
		}
		if !isVariable(want) && segments[at] != want {
			return false
		}
	}
	return true
}
