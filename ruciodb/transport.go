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

// RoundTrip implements http.RoundTripper: it answers a request within the process. A failure after the
// response has begun is returned as an error from reading its body.
func (d *Database) RoundTrip(r *http.Request) (*http.Response, error) {
	ctx, cancel := context.WithCancel(r.Context())
	body, pipe := io.Pipe()
	a := &answer{header: http.Header{}, status: http.StatusOK, pipe: pipe, began: make(chan struct{})}
	go func() { // ends with the body, which the caller closes
		defer cancel()
		if r.Body != nil {
			defer r.Body.Close()
		}
		d.mux.ServeHTTP(a, r.WithContext(ctx))
		a.WriteHeader(http.StatusOK) // of an answer without a body
		_ = pipe.Close()             // does not fail
	}()
	<-a.began
	return &http.Response{
		Status: fmt.Sprint(a.status, " ", http.StatusText(a.status)), StatusCode: a.status, Proto: "HTTP/1.1", ProtoMajor: 1, ProtoMinor: 1,
		Header: a.header, Body: &answerBody{body, cancel}, ContentLength: -1, Request: r,
	}, nil
}

// answerBody ends the read when the caller closes it.
type answerBody struct {
	*io.PipeReader
	cancel context.CancelFunc
}

func (b *answerBody) Close() error {
	b.cancel()
	return b.PipeReader.Close()
}

// answer is an http.ResponseWriter whose body is read while it is written.
type answer struct {
	header http.Header
	status int
	pipe   *io.PipeWriter
	once   sync.Once
	began  chan struct{}
}

func (a *answer) Header() http.Header { return a.header }

func (a *answer) WriteHeader(status int) {
	a.once.Do(func() {
		a.status = status
		close(a.began)
	})
}

func (a *answer) Write(b []byte) (int, error) {
	a.WriteHeader(http.StatusOK)
	return a.pipe.Write(b)
}

// apiError is an answer that is no success, as Rucio writes it.
type apiError struct {
	status         int
	class, message string
}

func (e *apiError) Error() string { return e.message }

func notFound(class, item string) error {
	return &apiError{http.StatusNotFound, class, item + " does not exist"}
}

func unsupported(format string, args ...any) error {
	return &apiError{http.StatusNotFound, "UnsupportedOperation", fmt.Sprintf(format, args...)}
}

// reader writes the answer to a read. If it fails, the error is the answer, or ends it.
type reader func(r *http.Request, out io.Writer) error

func (d *Database) handle(pattern string, read reader) {
	d.mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
		out := bufio.NewWriterSize(w, writeSize)
		err := read(r, out)
		if err == nil {
			err = out.Flush()
		}
		if err != nil {
			w.(*answer).fail(err) // RoundTrip passes nothing else
		}
	})
}

// writeSize is the number of bytes of a response that are passed on at a time.
const writeSize = 64 << 10

func (a *answer) fail(err error) {
	select {
	case <-a.began:
		_ = a.pipe.CloseWithError(err) // does not fail
		return
	default:
	}
	var known *apiError
	if !errors.As(err, &known) {
		known = &apiError{http.StatusInternalServerError, "DatabaseException", err.Error()}
	}
	a.WriteHeader(known.status)
	// If this fails, the client has closed the answer.
	_ = json.NewEncoder(a).Encode(map[string]string{"ExceptionClass": known.class, "ExceptionMessage": known.message})
}
