package server

import (
	"errors"
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// serveNonAPI serves a request with a handler that was registered with Handle, such as the console.
func (s *Server) serveNonAPI(handler http.Handler, w http.ResponseWriter, r *http.Request) {
	req := &edge.Request{Gin: &gin.Context{Request: r}, Shared: s.Shared}
	// Clone the header before changing it, because plainhttp may reuse the map for the connection's next request.
	r.Header = r.Header.Clone()
	r.Header.Set(edge.HeaderRequestID, req.ID()) // API requests that the handler makes get the same id
	s.setSecurityHeaders(req, w.Header())

	defer req.Release()
	if err := s.enter(req, w); err != nil {
		handler = s.refusalPage(err)
	}
	if r.ContentLength != 0 {
		r.Body = req.CountedBody()
	}

	if s.accessLog == nil {
		handler.ServeHTTP(w, r)
		s.flushStream(w, r)
		return
	}
	counted, begin := &countingWriter{ResponseWriter: w, request: r, status: http.StatusOK}, time.Now()
	defer func() { s.logAccess(req, begin, time.Since(begin), counted.status, counted.size) }()
	handler.ServeHTTP(counted, r)
	s.flushStream(w, r)
}

// refusalPage responds with the refusal of a limit as plain text.
func (s *Server) refusalPage(err error) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if over, ok := errors.AsType[*limits.Error](err); ok {
			s.Refused(over.Limit)
			w.Header().Set("Retry-After", over.RetryAfter())
		}
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	})
}

// countingWriter records the status and size of a response for the access log.
type countingWriter struct {
	http.ResponseWriter
	request      *http.Request
	status, size int
	begun        bool
}

// Unwrap returns the underlying writer, for http.ResponseController.
func (w *countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush implements http.Flusher, which gin requires of the writers that it wraps.
func (w *countingWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

func (w *countingWriter) WriteHeader(status int) {
	if !w.begun && status >= http.StatusOK {
		w.status, w.begun = status, true
		// A page whose client has left cannot be completed. The lines of its API requests show whether one has failed.
		if status >= http.StatusInternalServerError && w.request.Context().Err() != nil {
			w.status = edge.StatusClientLeft
		}
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *countingWriter) Write(b []byte) (int, error) {
	w.begun = true
	n, err := w.ResponseWriter.Write(b)
	w.size += n
	return n, err
}
