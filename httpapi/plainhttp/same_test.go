package plainhttp

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"log"
	"maps"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// script is a connection whose client has sent everything before it reads.
type script struct {
	in     io.Reader
	out    bytes.Buffer
	once   sync.Once
	closed chan struct{}
}

func (s *script) Read(p []byte) (int, error)       { return s.in.Read(p) }
func (s *script) Write(p []byte) (int, error)      { return s.out.Write(p) }
func (s *script) Close() error                     { s.once.Do(func() { close(s.closed) }); return nil }
func (s *script) LocalAddr() net.Addr              { return &net.TCPAddr{} }
func (s *script) RemoteAddr() net.Addr             { return &net.TCPAddr{} }
func (s *script) SetDeadline(time.Time) error      { return nil }
func (s *script) SetReadDeadline(time.Time) error  { return nil }
func (s *script) SetWriteDeadline(time.Time) error { return nil }

// single is a listener with one connection.
type single struct {
	conn   chan net.Conn
	closed chan struct{}
	once   sync.Once
}

func (l *single) Accept() (net.Conn, error) {
	select {
	case conn := <-l.conn:
		return conn, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *single) Close() error   { l.once.Do(func() { close(l.closed) }); return nil }
func (l *single) Addr() net.Addr { return &net.TCPAddr{} }

// play returns what a server answers to bytes, by this package or by net/http alone.
func play(t testing.TB, plain bool, in []byte) []byte {
	t.Helper()
	server := &http.Server{Handler: http.HandlerFunc(tell), ErrorLog: log.New(io.Discard, "", 0), MaxHeaderBytes: 4 << 10}
	conn := &script{in: bytes.NewReader(in), closed: make(chan struct{})}
	inner := &single{conn: make(chan net.Conn, 1), closed: make(chan struct{})}
	inner.conn <- conn
	var listener net.Listener = inner
	if plain {
		outer := Listen(server, inner)
		defer func() { require.NoError(t, outer.Drain(t.Context())) }()
		listener = outer
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	<-conn.closed
	require.NoError(t, server.Close())
	require.ErrorIs(t, <-served, http.ErrServerClosed)
	return conn.out.Bytes()
}

// tell answers with what it knows of a request, in a way that the path names.
func tell(w http.ResponseWriter, r *http.Request) {
	h, text := w.Header(), &bytes.Buffer{}
	fmt.Fprintf(text, "%s %s %s %q %q %q %s %d %v %v\n", r.Method, r.RequestURI, r.Proto, r.URL.Path, r.URL.RawPath, r.URL.RawQuery, r.Host,
		r.ContentLength, r.TransferEncoding, r.Close)
	for _, name := range slices.Sorted(maps.Keys(r.Header)) {
		fmt.Fprintf(text, "%s: %q\n", name, r.Header[name])
	}
	if r.URL.Path != "/unread" {
		body, err := io.ReadAll(r.Body)
		fmt.Fprintf(text, "%q %v", body, err)
	}
	h.Set("X-Text", " a\nb ")
	h["bad name"] = []string{"x"}
	switch r.URL.Path {
	case "/length":
		h["Content-Length"] = []string{fmt.Sprint(text.Len())}
	case "/short":
		h["Content-Length"] = []string{"100000"}
	case "/long":
		h["Content-Length"] = []string{"1"}
	case "/typed":
		h["Content-Type"] = []string{"text/x"}
		w.WriteHeader(http.StatusTeapot)
		h.Set("X-Late", "1")
	case "/204":
		h["Content-Type"] = []string{"text/x"}
		w.WriteHeader(http.StatusNoContent)
	case "/304":
		w.WriteHeader(http.StatusNotModified)
	case "/empty":
		return
	case "/close":
		h.Set("Connection", "close")
	case "/large":
		text.WriteString(strings.Repeat("x", 3<<10))
	case "/chunks":
		_, _ = w.Write([]byte("first"))
		_ = http.NewResponseController(w).Flush()
		_ = http.NewResponseController(w).Flush()
		_, _ = w.Write(bytes.Repeat([]byte("x"), 20<<10))
	case "/early":
		h["Content-Length"] = []string{fmt.Sprint(text.Len())}
		_ = http.NewResponseController(w).Flush()
	case "/flushed":
		_ = http.NewResponseController(w).Flush()
	case "/abort":
		panic(http.ErrAbortHandler)
	}
	_, err := w.Write(text.Bytes())
	_, _ = fmt.Fprint(w, err)
}

// answers reads all answers, as text without what may differ.
func answers(in []byte) (all []string) {
	for reader := bufio.NewReader(bytes.NewReader(in)); ; {
		answer, err := http.ReadResponse(reader, nil)
		if err != nil {
			return append(all, err.Error())
		}
		body, err := io.ReadAll(answer.Body)
		answer.Body.Close()
		if answer.Header.Get("Date") != "" {
			answer.Header.Set("Date", "some")
		}
		all = append(all, fmt.Sprintf("%s %v %v %v\n%s\n%v", answer.Status, answer.Header, answer.TransferEncoding, answer.Close, body, err))
	}
}

var requests = []string{
	"GET / HTTP/1.1\r\nHost: x\r\n\r\n",
	"GET /a%2Fb/c?d=%20&e HTTP/1.1\r\nHost: x\r\nX-a: 1\r\nX-A:  2 \r\n\r\nGET /b HTTP/1.1\r\nHost: x\r\nX-a: 1\r\nX-A:  2 \r\n\r\n",
	"POST /length HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabcGET / HTTP/1.1\r\nHost: x\r\n\r\n",
	"POST /length HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n",
	"PUT /length HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n",
	"POST /unread HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabcDELETE / HTTP/1.1\r\nHost: x\r\n\r\n",
	"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 30\r\n\r\nabc",
	"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n0\r\n\r\nGET / HTTP/1.1\r\nHost: x\r\n\r\n",
	"POST / HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\nContent-Length: 3\r\n\r\n3\r\nabc\r\n0\r\n\r\n",
	"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nContent-Length: 4\r\n\r\nabcd",
	"POST / HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 3\r\n\r\nabc",
	"GET / HTTP/1.0\r\n\r\n", "GET / HTTP/1.1\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n", "GET / HTTP/1.1\r\nHost: x y\r\n\r\n",
	"GET / HTTP/1.1\nHost: x\n\nGET / HTTP/1.1\r\nHost: x\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\n\nGET /b HTTP/1.1\r\nHost: x\r\n\r\n",
	"GET / HTTP/1.1\r\nHost: x\r\n folded\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\r\nA : b\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\r\nA: \x01\r\n\r\n",
	"GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n", "GET / HTTP/1.1\r\nHost: x\r\nConnection: Keep-Alive\r\n\r\n",
	"GET http://y/z HTTP/1.1\r\nHost: x\r\n\r\n", "GET //y/z HTTP/1.1\r\nHost: x\r\n\r\n", "GET /% HTTP/1.1\r\nHost: x\r\n\r\n", "GET  / HTTP/1.1\r\nHost: x\r\n\r\n",
	"HEAD / HTTP/1.1\r\nHost: x\r\n\r\n", "OPTIONS * HTTP/1.1\r\nHost: x\r\n\r\n", "get / HTTP/1.1\r\nHost: x\r\n\r\n", "GET / HTTP/1.1 \r\nHost: x\r\n\r\n",
	"GET / HTTP/1.1\r\nHost: x\r\nUpgrade: h2c\r\nConnection: Upgrade, HTTP2-Settings\r\nHTTP2-Settings: a\r\n\r\n",
	"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\n\r\n00000", "GET / HTTP/1.1\r\nHost: x\r\n\r\n0\n",
	"POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n\r\n0\r000", "GET / HTT", "\r\n", "", "GET / HTTP/1.1\r\nHost: x\r\nA: " + strings.Repeat("a", 10<<10) + "\r\n\r\n", "GET /" + strings.Repeat("a", 10<<10) + " HTTP/1.1\r\nHost: x\r\n\r\n",
}

func FuzzSameAnswers(f *testing.F) {
	for _, request := range requests {
		f.Add([]byte(request))
	}
	for _, path := range []string{"length", "short", "long", "typed", "204", "304", "empty", "close", "large", "chunks", "early", "flushed", "abort"} {
		f.Add([]byte(strings.Repeat("GET /"+path+" HTTP/1.1\r\nHost: x\r\n\r\n", 2)))
	}
	f.Fuzz(func(t *testing.T, in []byte) {
		require.Equal(t, answers(play(t, false, in)), answers(play(t, true, in)), "%q", in)
	})
}
