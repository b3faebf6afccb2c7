package server

import (
	"net/http"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// serveBeside has a request answered that is none to the API.
func (s *Server) serveBeside(handler http.Handler, w http.ResponseWriter, r *http.Request) {
	req := &edge.Request{Gin: &gin.Context{Request: r}, Node: s.Node}
	r.Header = r.Header.Clone()                  // the next request may share it
	r.Header.Set(edge.HeaderRequestID, req.ID()) // the requests to the API that it causes have the same
	s.secure(w.Header())
	if r.ContentLength != 0 {
		r.Body = req.CountedBody()
		defer req.ReleaseBody()
	}
	if s.accessLog == nil {
		handler.ServeHTTP(w, r)
		return
	}
	counted, begin := &countingWriter{ResponseWriter: w, status: http.StatusOK}, time.Now()
	defer func() { s.logAccess(req, begin, time.Since(begin), counted.status, counted.size) }()
	handler.ServeHTTP(counted, r)
}

// countingWriter notes what the access log says of an answer.
type countingWriter struct {
	http.ResponseWriter
	status, size int
	begun        bool
}

// Unwrap lets http.ResponseController find the writer below.
func (w *countingWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// Flush implements http.Flusher, which gin needs of the writers below its own.
func (w *countingWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

func (w *countingWriter) WriteHeader(status int) {
	if !w.begun && status >= http.StatusOK {
		w.status, w.begun = status, true
	}
	w.ResponseWriter.WriteHeader(status)
}

func (w *countingWriter) Write(b []byte) (int, error) {
	w.begun = true
	n, err := w.ResponseWriter.Write(b)
	w.size += n
	return n, err
}
