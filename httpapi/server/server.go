package server

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/rs/cors"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/plainhttp"
	"github.com/dapple-catalogue/dapple/httpapi/traffic"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/heapgate"
)

// Server serves the HTTP interface of one node. Create it with New, add its routes with Mount, then call Serve,
// and finally Shutdown.
type Server struct {
	*edge.Shared
	name     string // the node's name
	resolver *resolver
	engine   *gin.Engine
	http     *http.Server
	// certificates is nil where plain HTTP is served.
	certificates *certfiles.Loader
	crossOrigin  *cors.Cors
	afterLast    []func()
	accessLog    io.Writer // receives a line per request; nil disables the access log
	plain        struct {
		sync.Mutex
		listeners []*plainhttp.Listener // serve short requests faster than net/http does; empty if net/http serves all
		off       bool
	}
	spans requestSpans
	load  *traffic.Window
	slow  slowLog
	// defaultLevel is the level of reads that name none: levelFresh, levelLinearizable or levelSession.
	defaultLevel consistencyLevel
	fresh        *freshReads
	servedReads  map[consistencyLevel]prometheus.Counter
	// heap is nil unless the server is part of a node.
	heap *heapgate.Gate
}

// New makes a server without routes; Mount adds them. It fails if a required field of cfg is missing, a file that
// cfg names cannot be used, or the Prometheus registry already has the metrics of a server.
func New(cfg edge.Config) (*Server, error) {
	node, err := edge.NewShared(cfg)
	if err != nil {
		return nil, err
	}
	s := &Server{Shared: node, name: cfg.Node, accessLog: cfg.AccessLog, spans: requestSpans{cfg.Tracer, cfg.TraceRatio}}
	s.load, s.slow.log = traffic.NewWindow(), node.Logger()
	s.AfterLast(s.slow.reportOmitted)
	if s.defaultLevel, err = parseDefaultLevel(cfg.DefaultConsistency); err != nil {
		return nil, err
	}
	if s.fresh, err = newFreshReads(node, s.defaultLevel); err != nil {
		return nil, err
	}
	s.Metrics.AddLimits(limitConnShare)
	s.startReadsAtZero()

	if s.certificates, err = openCertificates(cfg, node.Logger()); err != nil {
		return nil, err
	}
	if s.crossOrigin, err = newCrossOrigin(cfg.CORSOrigins); err != nil {
		return nil, err
	}
	s.plain.off, s.heap = cfg.NetHTTP, cfg.Heap
	s.engine = s.newEngine()
	s.http = &http.Server{
		Handler:           plainhttp.WatchLater(s.Handler()),
		ReadHeaderTimeout: node.Limits().ReadHeader,
		IdleTimeout:       node.Limits().Idle,
		MaxHeaderBytes:    node.Limits().HeaderBytes,
		ConnState:         noteState,
		ConnContext:       edge.WithConn,
		Protocols:         httpVersions(cfg.HTTP2),
		HTTP2:             http2Limits(node.Gate.Arrivals.Total),
		ErrorLog:          slog.NewLogLogger(node.Logger().Handler(), slog.LevelDebug),
	}
	if s.certificates != nil {
		s.http.TLSConfig = s.tlsConfig()
	}
	return s, nil
}

// Mount sets the routes and the authenticator. Call it before Serve. It fails if a route is duplicated or malformed.
func (s *Server) Mount(who edge.Authenticator, routes []edge.Route) (err error) {
	s.Authenticator = who
	if s.resolver, err = newResolver(routes); err != nil {
		return err
	}
	s.engine = s.newEngine()
	s.resolver.registerWithGin(s.engine, s.handleRequest)
	return nil
}

// httpVersions returns the HTTP versions to serve. HTTP/2 is optional, because it sends header names in lower
// case, and some clients look for Rucio's spelling.
func httpVersions(http2 bool) *http.Protocols {
	p := &http.Protocols{}
	p.SetHTTP1(true)
	p.SetHTTP2(http2)
	return p
}

// newEngine makes the gin engine without routes. Paths that gin cannot match go to this package's own router.
func (s *Server) newEngine() *gin.Engine {
	// Release mode keeps the gin router from printing debug messages. The mode is global to the process.
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	engine.RedirectTrailingSlash = false
	engine.UseEscapedPath, engine.UnescapePathValues = true, false // gin would decode a plus sign as a space
	engine.NoRoute(func(c *gin.Context) { s.handleRequest(c, nil) })
	return engine
}

// Handle serves all requests below path, which ends in a slash, with a handler outside the API. The handler
// gets them without metrics or authentication. Their bodies count against the API's limits, they appear in the
// access log, and each has an X-Request-Id. The path without its slash is redirected. Call Handle before Serve.
func (s *Server) Handle(path string, handler http.Handler) {
	api := s.http.Handler
	page := plainhttp.WatchLater(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.serveNonAPI(handler, w, r) }))

	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, path) {
			s.closeIfCostly(w, r)
			page.ServeHTTP(w, r)
			return
		}
		if r.URL.Path+"/" == path {
			s.closeIfCostly(w, r)
			http.Redirect(w, r, path, http.StatusSeeOther)
			return
		}
		// Route by hand, because http.ServeMux would redirect paths whose DID name contains a double slash.
		api.ServeHTTP(w, r)
	})
}

// OnShutdown registers a function that is called when Shutdown begins. Use it to end streaming responses.
func (s *Server) OnShutdown(f func()) { s.http.RegisterOnShutdown(f) }

// AfterLast registers a function that Shutdown calls after the last request has finished. Use it to flush buffered work.
func (s *Server) AfterLast(f func()) { s.afterLast = append(s.afterLast, f) }

// Handler returns the HTTP handler, for use without Serve.
func (s *Server) Handler() http.Handler {
	// Look up the gin engine for each request, because mounting the routes later replaces it.
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.closeIfCostly(w, r)
		s.engine.ServeHTTP(w, r)
	})
}

// Serve serves requests on the listener until Shutdown, and then returns nil. It closes the listener.
// Meanwhile, it watches whether the node can catch up with the cluster.
func (s *Server) Serve(listener net.Listener) error {
	ctx, cancel := context.WithCancel(s.fresh.serving)
	defer cancel()
	go s.fresh.watch(ctx)

	limited := s.limitListener(listener, s.Limits().Connections, s.Limits().ConnectionsPerSource)
	return s.serveListener(s.Gate.Listen(s.withTLS(limited), s.sourceOf))
}

// adminConnections is the maximum number of concurrent connections to the administration listener.
const adminConnections = 64

// ServeAdmin is like Serve, for the administration listener. That listener has its own connection limit, so it
// responds even while clients use all other connections.
func (s *Server) ServeAdmin(listener net.Listener) error {
	return s.serveListener(s.withTLS(s.limitListener(listener, adminConnections, adminConnections)))
}

func (s *Server) withTLS(listener net.Listener) net.Listener {
	if s.certificates == nil {
		return listener
	}
	return tls.NewListener(listener, s.tlsConfig())
}

func (s *Server) serveListener(listener net.Listener) error {
	err := s.http.Serve(s.withPlainHTTP(listener))
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve HTTP: %w", err)
}

// withPlainHTTP wraps a listener so that package plainhttp serves short requests, and net/http gets all others.
func (s *Server) withPlainHTTP(listener net.Listener) net.Listener {
	if s.plain.off {
		return listener
	}
	s.plain.Lock()
	defer s.plain.Unlock()
	plain := plainhttp.Listen(s.http, listener)
	s.plain.listeners = append(s.plain.listeners, plain)
	return plain
}

// Shutdown stops accepting requests and waits for those in flight. When the context ends, it drops
// the connections that are left.
func (s *Server) Shutdown(ctx context.Context) error {
	defer func() {
		for _, f := range s.afterLast {
			f()
		}
	}()
	defer s.fresh.stop() // reads in flight may finish their wait
	err := s.http.Shutdown(ctx)
	if err != nil {
		err = errors.Join(err, s.http.Close())
	}
	s.plain.Lock()
	defer s.plain.Unlock()
	for _, plain := range s.plain.listeners {
		err = errors.Join(err, plain.Drain(ctx))
	}
	return err
}
