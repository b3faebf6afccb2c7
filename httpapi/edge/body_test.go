package edge

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// bodyServer decodes the body of POST /x as an object, of POST /list as a list and of POST
// /optional as an optional object; it counts what came through.
func bodyServer(t *testing.T, limits Limits) (*routeServer, *atomic.Int64) {
	t.Helper()
	ts := newRouteServer(t, nil, func(c *Config) { c.Limits = limits })
	var done atomic.Int64
	finish := func(req *Request, ok bool) {
		if ok {
			done.Add(1)
			req.WriteEmpty()
		}
	}
	ts.route(
		Post("/x", func(req *Request) { _, ok := req.DecodeObject(); finish(req, ok) }).Public(),
		Post("/list", func(req *Request) { _, ok := req.DecodeList("items", 10); finish(req, ok) }).Public(),
		Post("/optional", func(req *Request) { finish(req, bodyIsGood(req)) }).Public(),
	)
	return ts, &done
}

// bodyIsGood reads a body that may be missing, and answers what is wrong with it.
func bodyIsGood(req *Request) bool {
	body := req.OptionalBodyFields()
	if body.Err != nil {
		req.Fail(body.Err)
	}
	return body.Err == nil
}

func TestBodies(t *testing.T) {
	ts, done := bodyServer(t, Limits{})
	deep := strings.Repeat(`{"a":`, 100_000) + "1" + strings.Repeat("}", 100_000)
	for _, tt := range []struct {
		path, body string
		status     int
		class      string
	}{
		{"/x", `{}`, 200, ""},
		{"/x", " \n{\"a\": [1, {}], \"a\": 2} \r\n", 200, ""},
		{"/x", ``, 400, "ValueError"},
		{"/x", `   `, 400, "ValueError"},
		{"/x", `{`, 400, "ValueError"},
		{"/x", `{"a": [`, 400, "ValueError"},
		{"/x", `nonsense`, 400, "ValueError"},
		{"/x", `{} {}`, 400, "ValueError"},
		{"/x", `{}x`, 400, "ValueError"},
		{"/x", `{"a": NaN}`, 400, "ValueError"},
		{"/x", "{\"a\": \"\xff\"}", 400, "ValueError"},
		{"/x", "\ufeff{}", 400, "ValueError"},
		{"/x", deep, 400, "ValueError"},
		{"/x", `[1, 2]`, 400, "TypeError"},
		{"/x", `"text"`, 400, "TypeError"},
		{"/x", `null`, 400, "TypeError"},
		{"/list", `[]`, 200, ""},
		{"/list", `{}`, 400, "TypeError"},
		{"/list", `[`, 400, "ValueError"},
		{"/optional", ``, 200, ""},
		{"/optional", `{}`, 200, ""},
		{"/optional", `[]`, 400, "TypeError"},
		{"/optional", `{`, 400, "ValueError"},
	} {
		before := done.Load()
		ts.Do("POST", tt.path, tt.body).Want(t, tt.status, tt.class)
		require.Equal(t, tt.status == 200, done.Load() > before, "%s %.40q", tt.path, tt.body)
		require.Zero(t, ts.Gate.Bodies.Used(), "the memory must be given back")
	}
}

func TestBodySize(t *testing.T) {
	const limit = 300 << 10
	ts, _ := bodyServer(t, Limits{Body: limit})
	object := func(size int) string { return `{"a":"` + strings.Repeat("x", size-8) + `"}` }
	chunked := func(r *http.Request) { r.ContentLength = -1 }
	for _, size := range []int{8, firstBuffer - 1, firstBuffer, firstBuffer + 1, 2 * firstBuffer, limit - 1, limit} {
		ts.Do("POST", "/x", object(size)).Want(t, 200, "")
		ts.Do("POST", "/x", object(size), chunked).Want(t, 200, "")
	}
	for _, size := range []int{limit + 1, 2 * limit} {
		ts.Do("POST", "/x", object(size)).Want(t, 413, "InvalidRequest")
		got := ts.Do("POST", "/x", object(size), chunked).Want(t, 413, "InvalidRequest")
		require.Contains(t, got.Body.String(), fmt.Sprint(limit), "the answer must name the limit")
	}
	require.Zero(t, ts.Gate.Bodies.Used())
}

// A client that announces less than it sends, to a server without net/http in front, must not get
// past the limit.
func TestBodyLongerThanAnnounced(t *testing.T) {
	ts, _ := bodyServer(t, Limits{Body: 100})
	lie := func(r *http.Request) { r.ContentLength = 10 }
	ts.Do("POST", "/x", `{"a":"`+strings.Repeat("x", 500)+`"}`, lie).Want(t, 413, "InvalidRequest")
}

func TestBodiesInFlight(t *testing.T) {
	const budget = 256 << 10
	ts, _ := bodyServer(t, Limits{BodiesInFlight: budget})
	big := `{"a":"` + strings.Repeat("x", budget) + `"}`
	got := ts.Do("POST", "/x", big).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, "1", got.Header().Get("Retry-After"))
	require.Zero(t, ts.Gate.Bodies.Used())

	// Others hold all of it: even a small one has to wait; and it is served as soon as they are
	// done.
	others, err := ts.Gate.Bodies.TryTake("", budget)
	require.NoError(t, err)
	ts.Do("POST", "/x", `{}`).Want(t, 503, "ResourceTemporaryUnavailable")
	others.Release()
	ts.Do("POST", "/x", `{}`).Want(t, 200, "")
}

// untouched is a body that must not be read.
type untouched struct{ t *testing.T }

func (u untouched) Read([]byte) (int, error) {
	u.t.Error("the body was read")
	return 0, io.EOF
}

// A write that would not be taken in is refused before its body is read; what only reads is
// answered.
func TestBodyIsNotReadForAFullQueue(t *testing.T) {
	ts := newRouteServer(t, nil)
	read := func(req *Request) {
		if bodyIsGood(req) {
			req.WriteEmpty()
		}
	}
	ts.route(Post("/w", read), Get("/r", read), Post("/list", read).Reading())
	ts.Store.Full.Store(true)
	refused := ts.Do("POST", "/w", "", func(r *http.Request) { r.Body, r.ContentLength = io.NopCloser(untouched{t}), 10 })
	refused.Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, "1", refused.Header().Get("Retry-After"))
	ts.Do("GET", "/r", "{}").Want(t, 200, "")
	ts.Do("POST", "/list", "{}").Want(t, 200, "")
	ts.Store.Full.Store(false)
	ts.Do("POST", "/w", "{}").Want(t, 200, "")
}

func TestBodyCutOff(t *testing.T) {
	ts, done := bodyServer(t, Limits{})
	url := ts.Start()
	for name, body := range map[string]string{
		"in a value":    `{"a": "x`,
		"before all":    ``,
		"between items": `{"a": 1,`,
	} {
		conn := apitest.RawRequest(t, url, "POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n"+body)
		require.NoError(t, conn.(*net.TCPConn).CloseWrite())
		answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
		require.NoError(t, err, name)
		answer.Body.Close()
		require.Equal(t, 400, answer.StatusCode, name)
		require.True(t, answer.Close, "the connection is of no more use")
	}
	chunked := apitest.RawRequest(t, url, "POST /x HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n")
	require.NoError(t, chunked.(*net.TCPConn).CloseWrite())
	answer, err := http.ReadResponse(bufio.NewReader(chunked), nil)
	require.NoError(t, err)
	answer.Body.Close()
	require.Equal(t, 400, answer.StatusCode, "a chunked body without its last chunk is refused, although it has valid JSON")
	require.Zero(t, done.Load(), "nothing may happen for a body that is cut off")
}

func TestBodyThatStalls(t *testing.T) {
	ts, done := bodyServer(t, Limits{Stall: 50 * time.Millisecond})
	conn := apitest.RawRequest(t, ts.Start(), "POST /x HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n{")
	answer, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(t, err)
	answer.Body.Close()
	require.Equal(t, 400, answer.StatusCode)
	require.Zero(t, done.Load())
}
