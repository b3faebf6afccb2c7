package auth

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/server"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// loginConfig is the configuration of a loginServer.
type loginConfig struct {
	edge.Config
	Auth Config
}

// loginServer is a server with logins, and a few routes to try tokens at.
type loginServer struct {
	*server.Server
	*apitest.Fixture
	who *Service
}

// newLoginServer is newEmptyLoginServer with the identity ddmlab / secret for root and joe.
func newLoginServer(t *testing.T, configure ...func(*loginConfig)) *loginServer {
	t.Helper()
	ts := newEmptyLoginServer(t, configure...)
	ts.Found()
	return ts
}

// newEmptyLoginServer makes a server of a node that has applied nothing; configure may change its
// configuration.
func newEmptyLoginServer(t *testing.T, configure ...func(*loginConfig)) *loginServer {
	t.Helper()
	ts := &loginServer{Fixture: apitest.NewFixture(t)}
	cfg := loginConfig{Config: edge.Config{
		Node: "n1", ClusterID: func() ([16]byte, bool) { return apitest.ClusterID, true },
		Proposer: ts.Store, Reader: ts.Store, Freshness: ts.Freshness, Logger: ts.NewLogger(),
	}}
	for _, change := range configure {
		change(&cfg)
	}
	var err error
	ts.Server, err = server.New(cfg.Config)
	require.NoError(t, err)
	ts.Bind(ts.Server)
	ts.who, err = New(ts.Shared, ts.ClientAuthorities, cfg.Auth)
	require.NoError(t, err)
	whoami := func(req *edge.Request) { req.WriteJSON(200, map[string]string{"account": req.Issuer()}) }
	routes := append(ts.who.Routes(),
		edge.Get("/ping", whoami).Public(), edge.Get("/accounts/whoami", whoami), edge.Get("/dids/:scope/*name", whoami), edge.Post("/replicas/list", whoami).Reading(),
		edge.Put("/identities/:account/userpass", ts.addIdentity), edge.Post("/replicas", whoami), edge.Put("/replicas", whoami), edge.Delete("/accounts/:account", whoami),
	)
	for i := range routes {
		routes[i].ForAnyKey = true // so that only the check of commands limits a key
	}
	require.NoError(t, ts.Mount(ts.who, routes))
	return ts
}

// addIdentity adds an identity with a password that the headers name.
func (ts *loginServer) addIdentity(req *edge.Request) {
	add := &command.AddIdentity{Account: req.Param("account"), Type: "USERPASS", Identity: req.GetHeader("X-Rucio-Username")}
	var err error
	if add.PasswordHash, err = ts.who.HashGranted(req, add.Account, add.Identity, req.GetHeader("X-Rucio-Password")); err != nil {
		req.Fail(err)
		return
	}
	if _, ok := req.Propose(command.TypeAddIdentity, add); ok {
		req.WriteCreated()
	}
}
