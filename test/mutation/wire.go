package mutation

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
)

// patience is how long an answer may take; what takes longer hangs.
const patience = time.Minute

// wire is a connection that requests are written to byte by byte: a proper client would refuse many.
type wire struct {
	address string
	conn    net.Conn
	reader  *bufio.Reader
}

// reply is an answer that was read to its end.
type reply struct {
	status int
	header http.Header
	body   []byte
}

func (w *wire) close() {
	if w.conn != nil {
		_ = w.conn.Close()
		w.conn = nil
	}
}

// send writes a request and reads its answer. If the connection was closed, it reconnects and
// retries a few times: the server closes idle connections, and those on which a long body still
// arrives after the answer. In the second case the answer may get lost.
func (w *wire) send(m *mutated, token string) (*reply, error) {
	for try := 1; ; try++ {
		if w.conn == nil {
			conn, err := net.DialTimeout("tcp", w.address, patience)
			if err != nil {
				return nil, err
			}
			w.conn, w.reader = conn, bufio.NewReader(conn)
		}
		got, err := w.exchange(m, token)
		if err == nil || errors.Is(err, os.ErrDeadlineExceeded) || try == 4 {
			return got, err
		}
	}
}

// exchange reads the answer while it still writes: a server may answer before it has read a long body, and close the connection.
func (w *wire) exchange(m *mutated, token string) (*reply, error) {
	if err := w.conn.SetDeadline(time.Now().Add(patience)); err != nil {
		return nil, err
	}
	written := make(chan error, 1)
	go func(conn net.Conn) {
		_, err := conn.Write(m.bytes(w.address, token))
		written <- err
	}(w.conn)
	got, closing, err := w.read(m.operation.Method)
	if err != nil || closing {
		w.close() // ends the writing too
	}
	if writeErr := <-written; writeErr != nil {
		w.close()
		if err != nil {
			err = fmt.Errorf("%w, and write: %w", err, writeErr)
		}
	}
	return got, err
}

// read reads an answer to its end, and reports whether the server closes the connection after it.
func (w *wire) read(method string) (got *reply, closing bool, err error) {
	response, err := http.ReadResponse(w.reader, &http.Request{Method: method})
	for err == nil && response.StatusCode == http.StatusContinue {
		response, err = http.ReadResponse(w.reader, &http.Request{Method: method})
	}
	if err != nil {
		return nil, true, fmt.Errorf("read: %w", err)
	}
	body, err := readBody(response)
	if closeErr := response.Body.Close(); err == nil {
		err = closeErr
	}
	if err != nil {
		return nil, true, fmt.Errorf("read body: %w", err)
	}
	return &reply{response.StatusCode, response.Header, body}, response.Close, nil
}

// readBody returns the body of an answer, uncompressed.
func readBody(response *http.Response) ([]byte, error) {
	body, err := io.ReadAll(response.Body)
	if err != nil || len(body) == 0 || response.Header.Get("Content-Encoding") != "gzip" {
		return body, err
	}
	plain, err := gzip.NewReader(bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(plain)
}

// bytes is the request as it is written.
func (m *mutated) bytes(host, token string) []byte {
	var b bytes.Buffer
	fmt.Fprintf(&b, "%s %s HTTP/1.1\r\nHost: %s\r\n", m.operation.Method, m.target, host)
	if token != "" {
		fmt.Fprintf(&b, "X-Rucio-Auth-Token: %s\r\n", token)
	}
	for _, line := range m.header {
		b.WriteString(line + "\r\n")
	}
	if len(m.body) > 0 || m.operation.Body != nil {
		fmt.Fprintf(&b, "Content-Length: %d\r\n", len(m.body))
	}
	b.WriteString("\r\n")
	b.Write(m.body)
	return b.Bytes()
}

// ofServer reports whether an answer is net/http's own, to what is no HTTP.
func (r *reply) ofServer() bool {
	switch r.status {
	case http.StatusExpectationFailed:
		return len(r.body) == 0
	case http.StatusBadRequest:
		return strings.HasPrefix(r.header.Get("Content-Type"), "text/plain") && bytes.HasPrefix(r.body, []byte("400 Bad Request"))
	}
	return false
}
