package ruciodb

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
)

// RoundTrip implements http.RoundTripper: it serves a request within the process. A failure after the response
// has begun is returned as an error from reading its body.
func (d *Database) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(r.Context())
	body, pipe := io.Pipe()
	a := &pipeResponse{header: http.Header{}, status: http.StatusOK, pipe: pipe, began: make(chan struct{})}
	go func() { // exits when the body is read to the end or closed
		defer cancel()
		if r.Body != nil {
			defer r.Body.Close()
		}
		d.mux.ServeHTTP(a, r.WithContext(ctx))
		a.WriteHeader(http.StatusOK) // for a response without a body
		_ = pipe.Close()             // does not fail
	}()
	<-a.began
	return &http.Response{
		Status: fmt.Sprint(a.status, " ", http.StatusText(a.status)), StatusCode: a.status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: a.header, Body: &responseBody{body, cancel}, ContentLength: -1, Request: r,
	}, nil
}

// responseBody cancels the handler when the caller closes it.
type responseBody struct {
	*io.PipeReader
	cancel context.CancelFunc
}

func (b *responseBody) Close() error {
	b.cancel()
	return b.PipeReader.Close()
}

// pipeResponse is an http.ResponseWriter whose body is read while it is written.
type pipeResponse struct {
	header http.Header
	status int
	pipe   *io.PipeWriter
	once   sync.Once
	began  chan struct{}
}

func (a *pipeResponse) Header() http.Header { return a.header }

func (a *pipeResponse) WriteHeader(status int) {
	a.once.Do(func() {
		a.status = status
		close(a.began)
	})
}

func (a *pipeResponse) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	return a.pipe.Write(b)
}

// apiError is an error response in Rucio's format.
type apiError struct {
	status         int
	class, message string
}

func (e *apiError) Error() string { return e.message }

func notFound(class, item string) error {
	return &apiError{http.StatusNotFound, class, item + " does not exist"}
}

func newUnsupportedError(format string, args ...any) error {
	return &apiError{http.StatusNotFound, "UnsupportedOperation", fmt.Sprintf(format, args...)}
}

// readHandler writes the response to a read. Its error becomes the response, or aborts a response that has begun.
type readHandler func(r *http.Request, out io.Writer) error

func (d *Database) registerRead(pattern string, read readHandler) {
	d.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		out := bufio.NewWriterSize(w, writeSize)
		err := read(r, out)
		if err == nil {
			err = out.Flush()
		}
		if err != nil {
			w.(*pipeResponse).sendError(err) // the assertion is safe: Database.RoundTrip always passes a *pipeResponse
		}
	})
}

// writeSize is the number of bytes of a response that are passed on at a time.
const writeSize = 64 << 10

func (a *pipeResponse) sendError(err error) {
	select {
	case <-a.began:
		_ = a.pipe.CloseWithError(err) // closing an io.Pipe never fails
		return
	default:
	}
	known, ok := errors.AsType[*apiError](err)
	if !ok {
		known = &apiError{http.StatusInternalServerError, "DatabaseException", err.Error()}
	}
	a.WriteHeader(known.status)
	// If this fails, the client has closed the response.
	_ = json.NewEncoder(a).Encode(map[string]string{"ExceptionClass": known.class, "ExceptionMessage": known.message})
}
