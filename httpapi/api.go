package httpapi

import (
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/httpapi/accounts"
	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/changes"
	"github.com/dapple-catalogue/dapple/httpapi/dids"
	"github.com/dapple-catalogue/dapple/httpapi/dumps"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/geo"
	"github.com/dapple-catalogue/dapple/httpapi/openapi"
	"github.com/dapple-catalogue/dapple/httpapi/operate"
	"github.com/dapple-catalogue/dapple/httpapi/replicas"
	"github.com/dapple-catalogue/dapple/httpapi/reports"
	"github.com/dapple-catalogue/dapple/httpapi/rses"
	"github.com/dapple-catalogue/dapple/httpapi/server"
	"github.com/dapple-catalogue/dapple/httpapi/signing"
	"github.com/dapple-catalogue/dapple/httpapi/storage/movers"
	"github.com/dapple-catalogue/dapple/httpapi/storage/rules"
	"github.com/dapple-catalogue/dapple/httpapi/traces"
)

// Config configures the API of a node. Operate is required, in addition to the required fields of edge.Config.
type Config struct {
	edge.Config
	// Operate configures the endpoints for operators.
	Operate operate.Config
	// Auth configures logins and tokens.
	Auth auth.Config
	// Changes bounds the requests that follow the change feed.
	Changes changes.Limits
	// Traces configures the handling of the access traces that clients send.
	Traces traces.Config
	// Console enables the web console.
	Console bool
	// GeoIPDatabase is the path of a city database in MaxMind's format, or "" for none. If it is set, the
	// PFNs of a file are sorted by their distance from the client.
	GeoIPDatabase string
	// Signer signs URLs of object stores.
	Signer signing.Signer
}

// New returns a server for the whole API. It fails if cfg lacks a required field, or if the registry
// already has the server's metrics.
func New(cfg Config) (*server.Server, error) {
	a, err := newAPI(cfg)
	if err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	if err := a.server.Mount(a.authService, a.routes()); err != nil {
		return nil, fmt.Errorf("httpapi: %w", err)
	}
	return a.server, nil
}

// api holds the services that some HTTP handlers need in addition to their request, such as authentication.
type api struct {
	server      *server.Server
	authService *auth.Service
	landing     *landingPage
	operator    *operate.Operator
	places      *geo.Places // nil without a GeoIP database
	guids       dids.GUIDScans
	changes     *changes.Feeds
	traces      *traces.Inbox
	signer      signing.Signer
}

func newAPI(cfg Config) (*api, error) {
	cfg.ExplainQuota = rules.ExplainQuota
	s, err := server.New(cfg.Config)
	if err != nil {
		return nil, err
	}
	a := &api{server: s, guids: dids.NewGUIDScans(), signer: cfg.Signer}
	if a.changes, err = changes.NewFeeds(s.Shared, cfg.Changes); err != nil {
		return nil, err
	}
	s.OnShutdown(a.changes.Stop)
	if a.authService, err = auth.New(s.Shared, s.ClientAuthorities, cfg.Auth); err != nil {
		return nil, err
	}
	if a.operator, err = operate.New(cfg.Operate, s.Shared, cfg.Node, cfg.Version); err != nil {
		return nil, err
	}
	if cfg.GeoIPDatabase != "" {
		if a.places, err = geo.OpenPlaces(cfg.GeoIPDatabase); err != nil {
			return nil, err
		}
	}
	if a.landing, err = newLandingPage(cfg.Node, cfg.Version, cfg.Console); err != nil {
		return nil, err
	}
	if a.traces, err = traces.New(cfg.Traces, cfg.Proposer, s.Logger(), s.Registry()); err != nil {
		return nil, err
	}
	s.AfterLast(a.traces.Close)
	catalogue := s.CatalogueRegistry()
	return a, errors.Join(catalogue.Register(&reports.Sizes{Reader: cfg.Reader}), catalogue.Register(reports.NewTransferMetrics(cfg.Reader)))
}

// routes returns the complete routing table, joined from the routes of each resource and package.
func (a *api) routes() []edge.Route {
	return withNames(withAPIKeys(withConfined(withUnserved(slices.Concat(
		replicas.Routes(a.places, a.signer), dids.Routes(a.guids), rses.Routes(a.authService), rules.Routes(), a.changes.Routes(),
		accounts.Routes(a.authService), a.authService.Routes(), auth.SigningKeyRoutes(),
		movers.Routes(), reports.Routes(), dumps.Routes(), a.signer.Routes(), a.traces.Routes(),
		a.operator.Routes(), a.landing.routes(), openapi.Routes(descriptions),
	)))))
}
