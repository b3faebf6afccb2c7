package server

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"

	"github.com/gin-gonic/gin"
	"github.com/rs/cors"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/internal/plainhttp"
	"github.com/dapple-catalogue/dapple/internal/limits/connlimit"
)

// Server serves the HTTP interface of one node. New makes it, Mount gives it its routes, Serve
// starts it, and Shutdown ends it.
type Server struct {
	*edge.Node
	name     string // of the node
	resolver *resolver
	engine   *gin.Engine
	http     *http.Server
	// tlsFiles is nil where plain HTTP is served.
	tlsFiles    *tlsStore
	crossOrigin *cors.Cors
	afterLast   []func()
	accessLog   io.Writer // nil for none
	plain       struct {
		sync.Mutex
		listeners []*plainhttp.Listener // none if net/http serves everything
		off       bool
	}
	spans requestSpans
}

// New makes a server without routes; Mount adds them. It fails if a required part is missing, a
// file cannot be used, or the registry already has the metrics of a server.
func New(cfg edge.Config) (*Server, error) {
	node, err := edge.NewNode(cfg)
	if err != nil {
		return nil, err
	}
	s := &Server{Node: node, name: cfg.Node, accessLog: cfg.AccessLog, spans: requestSpans{cfg.Tracer, cfg.TraceRatio}}
	var serverTLS *tls.Config
	if cfg.TLS != nil {
		if s.tlsFiles, err = newTLSStore(*cfg.TLS, cfg.HTTP2, node.Logger()); err != nil {
			return nil, err
		}
		serverTLS = s.tlsFiles.serverConfig()
		node.ClientAuthorities = s.clientAuthorities
	}
	if s.crossOrigin, err = newCrossOrigin(cfg.CORSOrigins); err != nil {
		return nil, err
	}
	s.plain.off = cfg.NetHTTP
	s.engine = s.newEngine()
	s.http = &http.Server{
		Handler:           s.Handler(),
		TLSConfig:         serverTLS,
		ReadHeaderTimeout: node.Limits().ReadHeader,
		IdleTimeout:       node.Limits().Idle,
		MaxHeaderBytes:    node.Limits().HeaderBytes,
		ConnState:         connlimit.NoteState,
		ConnContext:       edge.WithConn,
		Protocols:         protocols(cfg.HTTP2),
		ErrorLog:          slog.NewLogLogger(node.Logger().Handler(), slog.LevelDebug),
	}
	return s, nil
}

// clientAuthorities returns the authorities of client certificates as the files have them now.
func (s *Server) clientAuthorities() *x509.CertPool {
	_, authorities := s.tlsFiles.current()
	return authorities
}

// Mount sets the routes and who authenticates their requests. Call it before Serve. It fails if a
// route occurs twice.
func (s *Server) Mount(who edge.Authenticator, routes []edge.Route) (err error) {
	s.Authenticator = who
	if s.resolver, err = newResolver(routes); err != nil {
		return err
	}
	s.engine = s.newEngine()
	s.resolver.register(s.engine, s.handle)
	return nil
}

// protocols are the versions of HTTP that are spoken. HTTP/2 writes names of headers in lower case
// alone, which clients that look for them as Rucio spells them do not find: it is spoken only if
// the operator asks for it.
func protocols(http2 bool) *http.Protocols {
	p := &http.Protocols{}
	p.SetHTTP1(true)
	p.SetHTTP2(http2)
	return p
}

// newEngine makes the gin engine without routes. Paths that gin does not know go to the resolver.
func (s *Server) newEngine() *gin.Engine {
	// The mode is the process's; release mode keeps gin from printing.
	gin.SetMode(gin.ReleaseMode)
	engine := gin.New()
	engine.RedirectTrailingSlash = false
	engine.UseEscapedPath, engine.UnescapePathValues = true, false // gin would take a plus for a space
	engine.NoRoute(func(c *gin.Context) { s.handle(c, nil) })
	return engine
}

// Handle gives everything below a path that ends in a slash to a handler beside the API. It sees
// requests as they come, without metrics or authentication. Their bodies count against the limits of
// the API. They are in the access log, and each has an X-Request-Id. The path without its slash leads there. Call it before Serve.
func (s *Server) Handle(path string, handler http.Handler) {
	api := s.http.Handler
	s.http.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, path) {
			s.serveBeside(handler, w, r)
			return
		}
		if r.URL.Path+"/" == path {
			http.Redirect(w, r, path, http.StatusSeeOther)
			return
		}
		api.ServeHTTP(w, r) // not by way of a ServeMux, which would redirect names with two slashes
	})
}

// OnShutdown registers a function that Shutdown calls first. Use it to end answers that would never
// end by themselves.
func (s *Server) OnShutdown(f func()) { s.http.RegisterOnShutdown(f) }

// AfterLast registers a function that Shutdown calls when no request is in flight any more. Use it to
// pass on what requests have left.
func (s *Server) AfterLast(f func()) { s.afterLast = append(s.afterLast, f) }

// Handler returns the HTTP handler, for use without Serve.
func (s *Server) Handler() http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { s.engine.ServeHTTP(w, r) }) // Mount replaces the engine
}

// Serve answers requests on the listener until Shutdown, and then returns nil. It closes the
// listener.
func (s *Server) Serve(listener net.Listener) error {
	return s.serve(s.limitListener(listener, s.Limits().Connections, s.Limits().ConnectionsPerSource))
}

// adminConnections is the maximum number of concurrent connections to the administration listener.
const adminConnections = 64

// ServeAdmin is Serve for a listener of administrators: it has its own connection limit, so it
// answers even while clients use all other connections.
func (s *Server) ServeAdmin(listener net.Listener) error {
	return s.serve(s.limitListener(listener, adminConnections, adminConnections))
}

func (s *Server) serve(listener net.Listener) error {
	if s.tlsFiles != nil {
		listener = tls.NewListener(listener, s.tlsFiles.serverConfig())
	}
	err := s.http.Serve(s.answerPlain(listener))
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return fmt.Errorf("serve HTTP: %w", err)
}

// answerPlain returns a listener that answers plain requests itself.
func (s *Server) answerPlain(listener net.Listener) net.Listener {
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
