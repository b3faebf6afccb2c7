package server

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// ginRoute is a route as it is registered with gin, where a path variable that may contain slashes (written *name)
// matches only one path segment.
type ginRoute struct {
	row  *edge.Route
	keys []string // the names of the path's variables, in order
	// literals are the fixed segments of all routes that begin with the same segment as this one. If the value of a
	// path variable equals one of them, several routes may match, so gin's match is discarded and this package's own
	// router (resolver) chooses the route.
	literals map[string]bool
}

// registerWithGin adds all routes to gin, each with and without a trailing slash.
func (r *resolver) registerWithGin(engine *gin.Engine, handle func(*gin.Context, *ginRoute)) {
	for _, templates := range r.templates {
		literals := map[string]bool{}
		for _, t := range templates {
			for _, segment := range t.segments[1:] {
				literals[segment] = !isVariable(segment)
			}
		}
		for _, t := range templates {
			path, keys := t.ginPath()
			for method, row := range t.routes {
				if found, _, _ := r.resolve(method, path); found != row {
					// Another route takes precedence for this path, so do not register this one with gin. This route can
					// still match if a variable's value contains a slash, and r.resolve finds it in that case.
					continue
				}
				route, methods := &ginRoute{row, keys, literals}, []string{method}
				if method == http.MethodGet {
					methods = append(methods, http.MethodHead)
				}
				handler := func(c *gin.Context) { handle(c, route) }
				engine.Match(methods, path, handler)
				if path != "/" {
					engine.Match(methods, path+"/", handler)
				}
			}
		}
	}
}

// ginPath returns the path in gin's syntax, and the original names of its variables. Each variable is renamed to
// its position, as in /rses/:1, because gin requires all routes to use the same variable name at the same
// position.
func (t *pathTemplate) ginPath() (path string, keys []string) {
	var b strings.Builder
	for i, segment := range t.segments {
		if segment != "" && isVariable(segment) {
			keys, segment = append(keys, segment[1:]), ":"+strconv.Itoa(i)
		}
		b.WriteString("/" + segment)
	}
	return b.String(), keys
}

// decodeParams unescapes the path variables that gin has matched, and restores their original names. It returns
// false if gin's match is missing, invalid or ambiguous. The caller must then find the route with this package's
// own router.
func (g *ginRoute) decodeParams(raw gin.Params) (params gin.Params, ok bool) {
	if g == nil || len(raw) != len(g.keys) {
		return nil, false
	}
	if len(raw) > 0 {
		// Unescape gin's path variables in place. That is safe even if it fails midway, because the fallback
		// router parses the URL again and does not use them.
		params = raw
	}
	for i, p := range raw {
		value, err := url.PathUnescape(p.Value)
		if err != nil || value == "" || g.literals[p.Value] {
			return nil, false
		}
		params[i] = gin.Param{Key: g.keys[i], Value: value}
	}
	return params, true
}
