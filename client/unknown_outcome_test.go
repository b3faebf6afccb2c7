package client

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// inTurn returns the URL of a Dapple node that gives the responses to writes in turn, and then repeats the last one.
func inTurn(t *testing.T, responses ...http.HandlerFunc) string {
	var writes atomic.Int64
	url, _ := newNode(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Dapple-Node", "n1")
		w.Header().Set(headerToken, "t")
		if r.Method != http.MethodGet {
			responses[min(int(writes.Add(1)), len(responses))-1](w, r)
		}
	})
	return url
}

func withHeader(name, value string, next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(name, value)
		next(w, r)
	}
}

var overShare = refuse(429, "ResourceTemporaryUnavailable")

func requireUnknown(t *testing.T, err error) {
	t.Helper()
	require.ErrorIs(t, err, ErrUnknownOutcome)
	for _, refusal := range []error{ErrBusy, ErrBlocked, ErrConflict, ErrNotFound, ErrInvalid, ErrUnauthenticated} {
		require.NotErrorIs(t, err, refusal)
	}
}

func TestOnlyAStoredResponseSettlesAnUnknownOutcome(t *testing.T) {
	logged := func(next http.HandlerFunc) http.HandlerFunc {
		return withHeader("Set-Cookie", sessionCookie+"=c:7", next)
	}
	// net/http repeats the request that is cut, because the login has used the connection before.
	doubts := map[string]http.HandlerFunc{"504": refuse(504, "ServiceUnavailable"), "502": refuse(502, ""), "cut": cut, "cut within": cutWithin}
	for name, c := range map[string]struct {
		later http.HandlerFunc
		want  error
	}{
		"no leader":           {withHeader("Retry-After", "1", refuse(503, "ResourceTemporaryUnavailable")), ErrUnknownOutcome},
		"over a share":        {overShare, ErrUnknownOutcome},
		"disk full":           {refuse(507, "ResourceTemporaryUnavailable"), ErrUnknownOutcome},
		"token refused":       {refuse(401, "CannotAuthenticate"), ErrUnknownOutcome},
		"refused before":      {refuse(404, "RuleNotFound"), ErrUnknownOutcome},
		"blocked, not stored": {logged(blocked), ErrUnknownOutcome},
		"stored refusal":      {logged(refuse(409, "Duplicate")), ErrConflict},
		"repeated refusal":    {withHeader("X-Dapple-Repeated", "true", refuse(404, "ScopeNotFound")), ErrNotFound},
		"success":             {func(http.ResponseWriter, *http.Request) {}, nil},
	} {
		for doubt, first := range doubts {
			t.Run(doubt+", "+name, func(t *testing.T) {
				t.Parallel()
				api := newClient(t, Config{URLs: []string{inTurn(t, first, c.later)}, User: "u", Password: "p", Attempts: 2})
				err := api.AddScope(t.Context(), "root", "s")
				require.ErrorIs(t, err, c.want)
				if errors.Is(c.want, ErrUnknownOutcome) {
					requireUnknown(t, err)
				} else {
					require.NotErrorIs(t, err, ErrUnknownOutcome)
				}
			})
		}
	}
}

// The node dies with the write in hand. net/http repeats the write, and reports only that it cannot connect.
func TestWriteAtADyingNodeIsUnknown(t *testing.T) {
	server := httptest.NewUnstartedServer(nil)
	server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(headerToken, "t")
		if r.Method != http.MethodGet {
			server.Listener.Close()
			cut(w, r)
		}
	})
	server.Start()
	defer server.Close()
	api := newClient(t, Config{URLs: []string{server.URL}, User: "u", Password: "p", Attempts: 2})
	requireUnknown(t, api.AddScope(t.Context(), "root", "s"))
	require.NotErrorIs(t, api.AddScope(t.Context(), "root", "s"), ErrUnknownOutcome, "the next write reaches no node")
}

func TestWriteThatReachedNoNodeIsNotUnknown(t *testing.T) {
	untrusted := httptest.NewTLSServer(http.NotFoundHandler())
	defer untrusted.Close()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for url, ctx := range map[string]context.Context{untrusted.URL: t.Context(), inTurn(t, overShare): t.Context(), inTurn(t, cut): ended} {
		err := newClient(t, Config{URLs: []string{url}, Token: "t", Attempts: 2}).AddScope(ctx, "root", "s")
		require.Error(t, err)
		require.NotErrorIs(t, err, ErrUnknownOutcome)
	}
}

func TestOutcomeStaysUnknownWhenTheCallerStopsOrRepeats(t *testing.T) {
	timeout, stop := refuse(504, "ServiceUnavailable"), errors.New("no more")
	waits := 0
	api := newClient(t, Config{URLs: []string{inTurn(t, timeout)}, Token: "t", Wait: func(context.Context) error {
		if waits++; waits > 1 {
			return stop
		}
		return nil
	}})
	err := api.AddScope(t.Context(), "root", "s")
	requireUnknown(t, err)
	require.ErrorIs(t, err, stop)

	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	url := inTurn(t, func(_ http.ResponseWriter, r *http.Request) { cancel(); <-r.Context().Done() })
	err = newClient(t, Config{URLs: []string{url}, Token: "t"}).AddScope(ctx, "root", "s")
	requireUnknown(t, err)
	require.ErrorIs(t, err, context.Canceled)

	api = newClient(t, Config{URLs: []string{inTurn(t, timeout, overShare)}, Token: "t", Attempts: 1})
	once := api.WithKey("k")
	for range 2 {
		requireUnknown(t, once.AddScope(t.Context(), "root", "s"))
	}
	require.ErrorIs(t, api.AddScope(t.Context(), "root", "other"), ErrBusy)
}
