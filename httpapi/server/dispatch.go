package server

import (
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// handle serves a request. route is what gin has matched, or nil.
func (s *Server) handle(c *gin.Context, route *ginRoute) {
	req := &edge.Request{Gin: c, Node: s.Node}
	defer s.observe(req, time.Now())
	s.spans.begin(req)
	s.Metrics.InFlight.Inc()
	_ = boundUnread(req) // a large answer is sent before its handler ends
	if s.crossOrigin != nil && s.allowOrigin(req) {
		return // a preflight
	}
	if params, ok := route.decode(c.Params); ok {
		req.Route, req.Params = route.row, params
	}
	s.dispatch(req)
}

// observe ends every request: it counts, times and logs it, turns a panic into an answer, and gives
// back what the request held. It is deferred.
func (s *Server) observe(req *edge.Request, begin time.Time) {
	cause := recover()
	req.ReleaseBody()
	s.Metrics.InFlight.Dec()
	aborted := isAbort(cause)
	if cause != nil && !aborted {
		s.Logger().Error("panic in a handler", "method", req.Request.Method, "route", req.RoutePath(), "request", req.ID(),
			"panic", cause, "stack", string(debug.Stack()))
		if aborted = req.Writer.Written(); !aborted {
			req.Fail(errPanic)
		}
	}
	elapsed := time.Since(begin)
	s.Metrics.Served(req, elapsed)
	s.spans.end(req, aborted)
	if s.accessLog != nil {
		s.logAccess(req, begin, elapsed, req.Writer.Status(), max(req.Writer.Size(), 0))
	}
	if s.Logger().Enabled(req.Context(), slog.LevelDebug) { // or its arguments would be made for nothing
		s.Logger().Debug("request", "method", req.Request.Method, "route", req.RoutePath(), "status", req.Writer.Status(),
			"bytes", max(req.Writer.Size(), 0), "elapsed", elapsed, "account", req.Issuer(), "remote", req.Request.RemoteAddr)
	}
	if aborted {
		panic(http.ErrAbortHandler)
	}
	req.ExtendWrite()
	linger(req)
}

var errPanic = errors.New("panic in a handler")

func isAbort(cause any) bool {
	err, ok := cause.(error)
	return ok && errors.Is(err, http.ErrAbortHandler)
}

// The headers that tell which node answers, and how long ago it heard from a leader.
const (
	headerNode    = "X-Dapple-Node"
	headerContact = "X-Dapple-Leader-Contact"
)

// dispatch takes every request to its route's handler.
func (s *Server) dispatch(req *edge.Request) {
	// For a path that it does not know, gin has set 404.
	req.Status(http.StatusOK)
	s.secure(req.Writer.Header())
	err := s.prepare(req)
	s.tellState(req)
	if err != nil {
		req.Fail(err)
		return
	}
	req.Route.Handler(req)
}

// prepare finds the route of a request and does what comes before its handler.
func (s *Server) prepare(req *edge.Request) error {
	req.Request.URL.RawQuery = repairQuery(req.Request.URL.RawQuery)
	if err := s.findRoute(req); err != nil {
		return err
	}
	if err := s.admit(req); err != nil {
		return err
	}
	if req.Request.URL.RawQuery != "" {
		if err := req.ReadPage(); err != nil {
			return err
		}
	}
	return checkTarget(req.Request)
}

// The values of headers that every answer has. They are shared and must not be changed.
var (
	noSniffing = []string{"nosniff"}
	httpsOnly  = []string{"max-age=31536000"} // a year
	closing    = []string{"close"}
)

// secure sets the headers that tell browsers what not to do with any answer.
func (s *Server) secure(header http.Header) {
	header["X-Content-Type-Options"] = noSniffing
	if s.tlsFiles != nil {
		header["Strict-Transport-Security"] = httpsOnly
	}
	if s.Leaving() { // clients find another node before this one closes its port
		header["Connection"] = closing
	}
}

// tellState tells the client who answers, how far this node is, and how many seconds ago it heard
// from a leader, where it ever did.
func (s *Server) tellState(req *edge.Request) {
	req.Tell(headerNode, s.name)
	req.Tell(edge.HeaderRequestID, req.ID())
	req.SetIndex(s.Reader().AppliedIndex())
	if age, known := s.Freshness().LeaderContact(); known {
		req.Tell(headerContact, strconv.FormatFloat(age.Seconds(), 'f', 3, 64))
	}
}

// findRoute sets the route of a request and what its path names, unless gin has found them. It fails where nothing is served.
func (s *Server) findRoute(req *edge.Request) error {
	var allow []string
	if req.Route == nil {
		req.Route, req.Params, allow = s.resolver.resolve(req.Request.Method, req.Request.URL.EscapedPath())
	}
	switch found := req.Route; {
	case found == nil && len(allow) == 0:
		return command.Errorf(command.CodeNoRoute, "nothing is served at this path; /docs lists what is")
	case found == nil:
		req.Header("Allow", strings.Join(allow, ", "))
		return command.Errorf(command.CodeMethodNotAllowed,
			"the path has no method %.32s; it has %s", req.Request.Method, strings.Join(allow, ", "))
	case found.Access == edge.NotServed:
		return req.NotServed()
	}
	return nil
}

// admit does what comes before every handler: the path's text, the state's freshness, the token.
// The token is verified before the wait, so that strangers cannot hold a place. Revocations are
// checked after it, against the newer state.
func (s *Server) admit(req *edge.Request) (err error) {
	for _, p := range req.Params {
		if !utf8.ValidString(p.Value) || strings.ContainsRune(p.Value, 0) {
			return command.Errorf(command.CodeInvalidObject, "the %s in the path is no valid text", p.Key)
		}
	}
	if req.Route.Access == edge.AccessPublic {
		if strings.HasPrefix(req.Route.Path, "/auth/") { // a login; probes never wait
			return s.awaitSession(req)
		}
		return nil
	}
	if err = s.RequireCluster(); err != nil {
		return err
	}
	if req.Route.Reads() {
		err = s.freshen(req)
	} else {
		err = s.awaitSession(req)
	}
	if err != nil {
		return err
	}
	req.Principal, err = s.Authenticator.Authenticate(req)
	return err
}

// awaitSession waits until this node has what the client's session has seen.
func (s *Server) awaitSession(req *edge.Request) error {
	if index := req.SessionIndex(); index > 0 {
		return req.WaitApplied(index)
	}
	return nil
}

// checkTarget refuses a path or a query that is no UTF-8 once it is decoded.
func checkTarget(r *http.Request) error {
	if !utf8.ValidString(r.URL.Path) {
		return command.Errorf(command.CodeInvalidValue, "the path is not valid UTF-8")
	}
	if r.URL.RawQuery == "" {
		return nil
	}
	for key, values := range r.URL.Query() {
		for _, value := range values {
			if !utf8.ValidString(key) || !utf8.ValidString(value) {
				return command.Errorf(command.CodeInvalidValue, "the query is not valid UTF-8")
			}
		}
	}
	return nil
}
