package server

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/promhttp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const ourCookie = edge.SessionCookie + "=c1010000000000000000000000000000:"

// writer is a server whose POST /w proposes a command that is refused or not.
func writer(t *testing.T, refusal error, configure ...func(*edge.Config)) *routeServer {
	t.Helper()
	ts := newRouteServer(t, apitest.Fakes{command.TypeAddScope: func(changes.Tx, kv.Stamp, []byte) ([]byte, error) {
		return []byte("done"), refusal
	}}, configure...)
	var err error
	ts.resolver, err = newResolver([]edge.Route{
		edge.Get("/metrics", func(req *edge.Request) {
			promhttp.HandlerFor(ts.Registry(), promhttp.HandlerOpts{}).ServeHTTP(req.Writer, req.Request)
		}).Public(),
		edge.Post("/w", func(req *edge.Request) {
			if result, ok := req.Propose(command.TypeAddScope, &command.AddScope{Name: req.Query("name")}); ok {
				req.WriteText(201, string(result.Payload))
			}
		}),
		edge.Post("/w-then-stop", func(req *edge.Request) {
			if _, ok := req.Propose(command.TypeAddScope, &command.AddScope{}); ok {
				req.Fail(state.ErrStopped)
			}
		}),
		edge.Get("/r", func(req *edge.Request) {
			if v, ok := req.View(); ok {
				defer v.Close()
				req.WriteEmpty()
			}
		}),
	})
	require.NoError(t, err)
	return ts
}

func TestAWriteMovesTheSession(t *testing.T) {
	ts := writer(t, nil)
	ts.Store.Advance(41)
	got := ts.Do("POST", "/w", "").Want(t, 201, "")
	require.Equal(t, "done", got.Body.String())
	require.Equal(t, "42", got.Header().Get(edge.HeaderIndex))
	require.Equal(t, "n1", got.Header().Get(headerNode))
	require.Equal(t, ourCookie+"42; Path=/; HttpOnly; SameSite=Lax", got.Header().Get("Set-Cookie"))

	got = ts.Do("GET", "/r", "").Want(t, 200, "")
	require.Equal(t, "42", got.Header().Get(edge.HeaderIndex))
	require.Empty(t, got.Header().Get("Set-Cookie"), "reads leave the session where it is")
}

func TestARefusalMovesTheSession(t *testing.T) {
	ts := writer(t, command.Errorf(command.CodeScopeExists, "there already"))
	got := ts.Do("POST", "/w", "").Want(t, 409, "Duplicate")
	require.Equal(t, "there already", got.Raw("ExceptionMessage"))
	require.Equal(t, "1", got.Header().Get(edge.HeaderIndex))
	require.Contains(t, got.Header().Get("Set-Cookie"), ourCookie+"1;")
}

func TestAWriteThatDoesNotReachTheLog(t *testing.T) {
	ts := writer(t, nil)
	ts.Store.Fault = apitest.Fault(command.CodeNoLeader)
	got := ts.Do("POST", "/w", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.Empty(t, got.Header().Get("Set-Cookie"))
	ts.Do("GET", "/r", "").Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Store.Fault = errors.New("no code")
	ts.Do("POST", "/w", "").Want(t, 500, "RucioException")
}

// A node whose state has stopped sends clients to another one. It does not say that a committed write did nothing.
func TestAStoppedState(t *testing.T) {
	ts := writer(t, nil)
	ts.Store.Fault = state.ErrStopped
	ts.Do("GET", "/r", "").Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("POST", "/w", "").Want(t, 503, "ResourceTemporaryUnavailable")
	writer(t, nil).Do("POST", "/w-then-stop", "").Want(t, 504, "ServiceUnavailable")
}

func TestAWriteWithTextThatCannotBeEncoded(t *testing.T) {
	writer(t, nil).Do("POST", "/w?name=%ff", "").Want(t, 400, "ValueError")
}

// deadlineProposer answers with the deadline that it was given.
type deadlineProposer struct{ left chan time.Duration }

func (d deadlineProposer) Propose(ctx context.Context, _ command.Type, _ string, _ []byte) (command.Result, error) {
	deadline, _ := ctx.Deadline()
	d.left <- time.Until(deadline)
	return command.Result{}, context.DeadlineExceeded
}

func (deadlineProposer) Admit(string, int, int) error { return nil }

func TestWritesHaveADeadline(t *testing.T) {
	d := deadlineProposer{make(chan time.Duration, 1)}
	ts := writer(t, nil, func(c *edge.Config) { c.Proposer = d; c.Limits.Write = time.Minute })
	ts.Do("POST", "/w", "").Want(t, 503, "ResourceTemporaryUnavailable")
	left := <-d.left
	require.Greater(t, left, time.Duration(0))
	require.LessOrEqual(t, left, time.Minute)
}

func TestRequestsWaitForTheirSession(t *testing.T) {
	for name, path := range map[string]string{"read": "/r", "write": "/w"} {
		t.Run(name, func(t *testing.T) {
			ts := writer(t, nil, func(c *edge.Config) { c.Limits.Wait = time.Minute })
			method := map[string]string{"/r": "GET", "/w": "POST"}[path]
			done := make(chan apitest.Answer)
			go func() { done <- ts.Do(method, path, "", apitest.Header("Cookie", ourCookie+"7")) }()
			ts.Store.AwaitWaiter(t)
			select {
			case <-done:
				t.Fatal("answered before the index was applied")
			default:
			}
			ts.Store.Advance(7)
			got := <-done
			require.Less(t, got.Code, 300)
			index, err := strconv.Atoi(got.Header().Get(edge.HeaderIndex))
			require.NoError(t, err)
			require.GreaterOrEqual(t, index, 7)
		})
	}
}

func TestRequestsStopWaitingAtTheirTimeout(t *testing.T) {
	ts := writer(t, nil, func(c *edge.Config) { c.Limits.Wait = 20 * time.Millisecond })
	got := ts.Do("GET", "/r", "", apitest.Header("Cookie", ourCookie+"7")).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Equal(t, "1", got.Header().Get("Retry-After"))
	// The largest of several cookies counts.
	ts.Store.Advance(7)
	ts.Do("GET", "/r", "", apitest.Header("Cookie", ourCookie+"7; "+ourCookie+"8")).Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("GET", "/r", "", apitest.Header("Cookie", ourCookie+"7")).Want(t, 200, "")
}

func TestCookiesThatDoNotCount(t *testing.T) {
	ts := writer(t, nil)
	for _, cookie := range []string{
		edge.SessionCookie + "=c2010000000000000000000000000000:99", // another cluster's
		edge.SessionCookie + "=99", edge.SessionCookie + "=", edge.SessionCookie + "=:99", ourCookie, ourCookie + "x", ourCookie + "-1",
		ourCookie + "99999999999999999999999", ourCookie + "9:9", "other=" + "c1010000000000000000000000000000:99", "=;;=",
	} {
		ts.Do("GET", "/r", "", apitest.Header("Cookie", cookie)).Want(t, 200, "")
	}
}

// A client over HTTPS keeps the cookie to HTTPS.
func TestSecureCookie(t *testing.T) {
	ts := writer(t, nil)
	server := httptest.NewTLSServer(ts.Handler())
	defer server.Close()
	request, err := http.NewRequest("POST", server.URL+"/w", nil)
	require.NoError(t, err)
	request.Header.Set(rucio.HeaderToken, "as-root")
	got, err := server.Client().Do(request)
	require.NoError(t, err)
	got.Body.Close()
	require.Contains(t, got.Header.Get("Set-Cookie"), "Secure")
}
