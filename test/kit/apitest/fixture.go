package apitest

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// Option changes a request before it is sent.
type Option func(*http.Request)

// As sends a request in the name of an account.
func As(account string) Option { return Header(rucio.HeaderToken, "as-"+account) }

// Header sends a request with a header.
func Header(key, value string) Option {
	return func(r *http.Request) { r.Header.Set(key, value) }
}

// Answer is the recorded response to a request.
type Answer struct {
	*httptest.ResponseRecorder
}

// Want requires a status and an exception class, "" for none, and returns the answer.
func (a Answer) Want(t *testing.T, status int, class string) Answer {
	t.Helper()
	require.Equal(t, status, a.Code, "body: %s", a.Body)
	require.Equal(t, class, a.Class(), "body: %s", a.Body)
	return a
}

// Class returns the class of an error as it is spelled on the wire, "" for none.
func (a Answer) Class() string { return a.Raw("ExceptionClass") }

// Raw returns a header whose name is spelled so.
func (a Answer) Raw(name string) string {
	if values := a.Header()[name]; len(values) > 0 {
		return values[0]
	}
	return ""
}

// Lines decodes a streamed answer.
func (a Answer) Lines(t *testing.T) []any {
	t.Helper()
	var values []any
	for line := range strings.Lines(a.Body.String()) {
		var value any
		require.NoError(t, json.Unmarshal([]byte(line), &value), "line: %s", line)
		values = append(values, value)
	}
	return values
}

// Value decodes an answer that is one JSON value.
func (a Answer) Value(t *testing.T) any {
	t.Helper()
	var value any
	require.NoError(t, json.Unmarshal(a.Body.Bytes(), &value), "body: %s", a.Body)
	return value
}

// RawRequest sends bytes over a new connection.
func RawRequest(t *testing.T, url, head string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(url, "http://"))
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	_, err = io.WriteString(conn, head)
	require.NoError(t, err)
	require.NoError(t, conn.SetReadDeadline(time.Now().Add(20*time.Second)))
	return conn
}

// CounterValue reads the sum of a metric over the series that have a label's value.
func CounterValue(t *testing.T, registry *prometheus.Registry, name, label, value string) float64 {
	t.Helper()
	families, err := registry.Gather()
	require.NoError(t, err)
	sum := 0.0
	for _, family := range families {
		for _, m := range family.Metric {
			for _, l := range m.Label {
				if family.GetName() == name && l.GetName() == label && l.GetValue() == value {
					sum += m.GetCounter().GetValue() + m.GetGauge().GetValue()
				}
			}
		}
	}
	return sum
}

// ClusterID is that of the cluster of all tests.
var ClusterID = [16]byte{0xc1, 1}

// listening is the part of a server's interface that tests need.
type listening interface {
	Handler() http.Handler
	Serve(listener net.Listener) error
	Shutdown(ctx context.Context) error
}

// Fixture is a server with what is under it: a store in memory, which applies proposals at once.
//
//	ts.Do("POST", "/rses/A", `{}`).Want(t, 201, "")
//	ts.Do("POST", "/rses/B", `{}`, As("joe")).Want(t, 401, "AccessDenied")
type Fixture struct {
	T         *testing.T
	Store     *Store
	Freshness *Freshness
	Logs      *Log
	server    listening
}

// NewFixture makes what is under a server; bind tells which.
func NewFixture(t *testing.T) *Fixture {
	store := &Store{Tx: txtest.New(), Time: 1_767_261_600_000_000}
	return &Fixture{T: t, Logs: &Log{}, Store: store, Freshness: &Freshness{store: store}}
}

// Bind sends the requests of the test to a server.
func (ts *Fixture) Bind(server listening) { ts.server = server }

// NewLogger writes to logs.
func (ts *Fixture) NewLogger() *slog.Logger {
	return slog.New(slog.NewTextHandler(ts.Logs, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// Start begins to serve, for what a recorder cannot show: deadlines, cut connections. It returns
// the URL, and ends with the test.
func (ts *Fixture) Start() string {
	ts.T.Helper()
	address, served := ts.Listen()
	ts.T.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		require.NoError(ts.T, ts.server.Shutdown(ctx))
		require.NoError(ts.T, <-served)
	})
	return "http://" + address
}

// Listen begins to serve on a port of its own.
func (ts *Fixture) Listen() (address string, served chan error) {
	ts.T.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(ts.T, err)
	served = make(chan error, 1)
	go func() { served <- ts.server.Serve(listener) }()
	return listener.Addr().String(), served
}

// Do sends a request with a body ("" for none), as root where no option says otherwise.
func (ts *Fixture) Do(method, target, body string, options ...Option) Answer {
	ts.T.Helper()
	var reader io.Reader
	if body != "" {
		reader = strings.NewReader(body)
	}
	request := httptest.NewRequest(method, target, reader)
	request.Header.Set(rucio.HeaderToken, "as-root")
	for _, change := range options {
		change(request)
	}
	recorder := httptest.NewRecorder()
	ts.server.Handler().ServeHTTP(recorder, request)
	return Answer{recorder}
}

// Command applies a command in the name of root and requires that it takes effect.
func (ts *Fixture) Command(t command.Type, message proto.Message) {
	ts.T.Helper()
	ts.CommandAs(account.Root, t, message)
}

// CommandAs applies a command in an account's name, "" for the cluster's.
func (ts *Fixture) CommandAs(issuer string, t command.Type, message proto.Message) {
	ts.T.Helper()
	payload, err := proto.Marshal(message)
	require.NoError(ts.T, err)
	result, err := ts.Store.Propose(ts.T.Context(), t, issuer, payload)
	require.NoError(ts.T, err)
	require.Equal(ts.T, command.CodeOK, result.Code, result.Message)
}

// AccountOf takes the account from the token of a request, "as-<account>".
func AccountOf(r *http.Request) (string, error) {
	account, ok := strings.CutPrefix(r.Header.Get(rucio.HeaderToken), "as-")
	if !ok {
		return "", command.Errorf(command.CodeCannotAuthenticate, "Cannot authenticate with given credentials")
	}
	return account, nil
}
