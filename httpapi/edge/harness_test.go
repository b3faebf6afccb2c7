package edge

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// routeServer takes requests to the handlers of one test, without most of what package server does
// before and after them.
type routeServer struct {
	*Shared
	*apitest.Fixture
	routes map[string]*Route // by method and path
	http   *http.Server
}

// newRouteServer makes a server without routes, whose tokens are "as-<account>"; configure may
// change its configuration.
func newRouteServer(t *testing.T, fakes apitest.Fakes, configure ...func(*Config)) *routeServer {
	t.Helper()
	ts := &routeServer{Fixture: apitest.NewFixture(t)}
	ts.Store.Fakes = fakes
	cfg := Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: ts.Store, Reader: ts.Store, Freshness: ts.Fixture.Freshness, Version: "0.0.0-test", Logger: ts.NewLogger(),
	}
	for _, change := range configure {
		change(&cfg)
	}
	var err error
	ts.Shared, err = NewShared(cfg)
	require.NoError(t, err)
	ts.Authenticator = headerTokens{}
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	engine.NoRoute(ts.handle)
	ts.http = &http.Server{Handler: engine}
	ts.Bind(ts)
	return ts
}

// route gives the server its routes, whose paths are compared as they are written.
func (ts *routeServer) route(rows ...Route) {
	ts.routes = map[string]*Route{}
	for i := range rows {
		ts.routes[rows[i].Method+rows[i].Path] = &rows[i]
	}
}

func (ts *routeServer) handle(c *gin.Context) {
	req := &Request{Gin: c, Shared: ts.Shared, Route: ts.routes[c.Request.Method+c.Request.URL.Path]}
	defer req.Release()
	req.Status(http.StatusOK)
	if req.Route == nil {
		req.Fail(command.Errorf(command.CodeNoRoute, "no such route"))
		return
	}
	if account, err := apitest.AccountOf(c.Request); err == nil && req.Route.Access != AccessPublic {
		req.Principal = &Principal{Account: account}
	}
	req.Route.Handler(req)
}

// ticketOf returns the ticket of a request that no handler serves.
func (ts *routeServer) ticketOf(ctx context.Context, account string) *limits.Ticket {
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	req := &Request{Gin: &gin.Context{Request: r}, Shared: ts.Shared, Principal: &Principal{Account: account}}
	return req.Ticket()
}

// Handler returns the HTTP handler.
func (ts *routeServer) Handler() http.Handler { return ts.http.Handler }

// Serve answers requests until Shutdown.
func (ts *routeServer) Serve(listener net.Listener) error {
	if err := ts.http.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// Shutdown waits for requests in flight.
func (ts *routeServer) Shutdown(ctx context.Context) error { return ts.http.Shutdown(ctx) }

// headerTokens takes the account from a token "as-<account>". The owner of "unknown" cannot be
// known yet.
type headerTokens struct{}

func (headerTokens) Authenticate(req *Request) (*Principal, error) {
	account, err := apitest.AccountOf(req.Request)
	return &Principal{Account: account}, err
}

func (headerTokens) KnownAccount(*Request) string { return "" }

func (headerTokens) Prove(req *Request) (string, error) {
	if req.GetHeader(rucio.HeaderToken) == "unknown" {
		return "", nil
	}
	return apitest.AccountOf(req.Request)
}
