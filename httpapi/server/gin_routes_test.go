package server

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// Whatever gin matches must be the resolver's choice too, and ordinary paths must not need the resolver.
func TestGinAgreesWithTheResolver(t *testing.T) {
	var rows []edge.Route
	for path, methods := range map[string][]string{
		"/":                          {"GET"},
		"/dids":                      {"POST"},
		"/dids/new":                  {"GET"},
		"/dids/:scope":               {"GET", "POST"},
		"/dids/:guid/guid":           {"GET"},
		"/dids/:scope/dids/search":   {"GET"},
		"/dids/:scope/*name":         {"GET", "POST"},
		"/dids/:scope/*name/files":   {"GET"},
		"/dids/:scope/*name/dids":    {"GET", "POST"},
		"/dids/:scope/*name/dids/:n": {"POST"},
		"/dids/:a/:b/:c/:d":          {"POST"},
	} {
		for _, method := range methods {
			rows = append(rows, edge.Route{Method: method, Path: path, Handler: func(*edge.Request) {}})
		}
	}
	r, err := newResolver(rows)
	require.NoError(t, err)
	engine, matched := (&Server{}).newEngine(), map[string]bool{}
	engine.NoRoute(func(*gin.Context) {})
	r.registerWithGin(engine, func(c *gin.Context, route *ginRoute) {
		if params, ok := route.decodeParams(c.Params); ok {
			request := c.Request.Method + " " + c.Request.URL.EscapedPath()
			wantRow, wantParams, _ := r.resolve(c.Request.Method, c.Request.URL.EscapedPath())
			require.Same(t, wantRow, route.row, request)
			require.Equal(t, wantParams, params, request)
			matched[request] = true
		}
	})
	var visit func(path string, depth int)
	visit = func(path string, depth int) {
		for _, method := range []string{http.MethodGet, http.MethodHead, http.MethodPost} {
			engine.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(method, path, nil))
		}
		for _, segment := range []string{"x", "", "a+b%2Fc", "new", "dids", "didsx", "search", "files", "guid"} {
			if depth < 4 {
				visit(path+"/"+segment, depth+1)
			}
		}
	}
	visit("/dids", 0)
	for _, request := range []string{"POST /dids/", "GET /dids/new", "HEAD /dids/x", "GET /dids/x/a+b%2Fc/files", "POST /dids/x/x/dids"} {
		require.True(t, matched[request], request)
	}
}
