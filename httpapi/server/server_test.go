package server

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// routeServer is a server with the routes of one test.
type routeServer struct {
	*Server
	*apitest.Fixture
}

// newRouteServer makes a server without routes, whose tokens are "as-<account>"; configure may
// change its configuration.
func newRouteServer(t *testing.T, fakes apitest.Fakes, configure ...func(*edge.Config)) *routeServer {
	t.Helper()
	ts := &routeServer{Fixture: apitest.NewFixture(t)}
	ts.Store.Fakes = fakes
	cfg := edge.Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: ts.Store, Reader: ts.Store, Freshness: ts.Freshness, Version: "0.0.0-test", Logger: ts.NewLogger(),
	}
	for _, change := range configure {
		change(&cfg)
	}
	var err error
	ts.Server, err = New(cfg)
	require.NoError(t, err)
	ts.Bind(ts.Server)
	ts.route()
	return ts
}

// Route gives the server its routes.
func (ts *routeServer) route(rows ...edge.Route) {
	ts.T.Helper()
	require.NoError(ts.T, ts.Mount(headerTokens{}, rows))
}

// headerTokens takes the account from a token "as-<account>". The owner of "unknown" cannot be
// known yet.
type headerTokens struct{}

func (headerTokens) Authenticate(req *edge.Request) (*edge.Principal, error) {
	account, err := apitest.AccountOf(req.Request)
	return &edge.Principal{Account: account}, err
}

func (headerTokens) KnownAccount(*edge.Request) string { return "" }

func (headerTokens) Prove(req *edge.Request) (string, error) {
	if req.GetHeader(rucio.HeaderToken) == "unknown" {
		return "", nil
	}
	return apitest.AccountOf(req.Request)
}
