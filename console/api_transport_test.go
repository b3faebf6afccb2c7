package console

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
)

// callsOfEachKind send a request in each way in which pages use package client.
var callsOfEachKind = map[string]func(*page) error{
	"method": func(p *page) error { _, err := p.api().Scopes(p.ctx()); return err },
	"list":   func(p *page) error { _, err := getAll[rule](p, "/rules", nil); return err },
	"form":   func(p *page) error { return p.submit(form.Request{Method: http.MethodDelete, Path: "/rules/a"}, nil) },
	"login":  func(p *page) error { _, err := p.askForLogin("/auth/userpass", nil); return err },
}

func TestAFailedCallIsNeitherRepeatedNorDelayed(t *testing.T) {
	statuses := []int{
		http.StatusTemporaryRedirect, http.StatusUnauthorized, http.StatusTooManyRequests,
		http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout,
	}
	synctest.Test(t, func(t *testing.T) {
		for kind, send := range callsOfEachKind {
			for _, status := range statuses {
				requests, began := 0, time.Now()
				err := send(pageOn(func(w http.ResponseWriter, _ *http.Request) {
					requests++
					w.Header().Set("X-Dapple-Node", "n1")
					w.Header().Set("Retry-After", "1")
					w.Header().Set("Location", "/elsewhere")
					w.WriteHeader(status)
					fmt.Fprint(w, `{"ExceptionClass": "Refused", "ExceptionMessage": "the reason"}`)
				}, "/ui/rules"))

				require.Equal(t, status, statusOf(err), kind)
				require.Equal(t, "the reason", messageOf(err), "%s, %d", kind, status)
				require.Equal(t, 1, requests, "%s, %d", kind, status)
				require.Zero(t, time.Since(began), "%s, %d", kind, status)
			}
		}
	})
}

func TestAnInterruptedResponseIsAnError(t *testing.T) {
	for kind, send := range callsOfEachKind {
		err := send(pageOn(func(w http.ResponseWriter, _ *http.Request) {
			fmt.Fprintln(w, "{}")
			panic(http.ErrAbortHandler)
		}, "/ui/rules"))
		require.Equal(t, http.StatusBadGateway, statusOf(err), kind)
	}
}

func TestCallsEndWithThePageOrTheirTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for kind, send := range callsOfEachKind {
			for _, pageTime := range []time.Duration{time.Second, time.Hour} {
				var took time.Duration
				p := pageOn(func(w http.ResponseWriter, r *http.Request) {
					began := time.Now()
					<-r.Context().Done()
					took = time.Since(began)
					w.WriteHeader(http.StatusServiceUnavailable)
				}, "/ui/rules")
				ctx, cancel := context.WithTimeout(t.Context(), pageTime)
				p.r = p.r.WithContext(ctx)

				require.Error(t, send(p), kind)
				require.Equal(t, min(pageTime, callTimeout), took, kind)
				cancel()
			}
		}
	})
}

func TestTheAPISeesTheBrowsersRequest(t *testing.T) {
	var seen *http.Request
	var body []byte
	api := func(w http.ResponseWriter, r *http.Request) {
		seen = r
		body, _ = io.ReadAll(r.Body)
		w.Header().Set("Set-Cookie", sessionCookie+"=c:9")
	}
	write := form.Request{Method: http.MethodPost, Path: apiPath("dids", "s", "a/b %2F?"), Body: url.Values{"k": {"v"}}}

	p := pageOn(api, "/ui/actions/add-did")
	p.token, p.r.RemoteAddr = "of ann", "127.0.0.7:1234"
	p.r.Header.Set("Cookie", sessionCookie+"=c:7; other=1")
	p.r.Header.Set("X-Forwarded-For", "127.0.0.8")
	require.NoError(t, p.submit(write, nil))

	require.Equal(t, []call{{http.MethodPost, write.Path, `{"k":["v"]}`}}, p.Calls)
	require.Equal(t, p.Calls[0], call{seen.Method, seen.RequestURI, string(body)})
	require.Equal(t, "127.0.0.7:1234", seen.RemoteAddr)
	require.Equal(t, http.Header{
		headerToken: {"of ann"}, "Cookie": {sessionCookie + "=c:7"}, "X-Forwarded-For": {"127.0.0.8"}, "Content-Type": {"application/json"},
	}, seen.Header)
	require.Equal(t, sessionCookie+"=c:9", p.w.Header().Get("Set-Cookie"))

	stranger := pageOn(api, "/ui/login")
	stranger.console = p.console
	_, err := stranger.askForLogin("/auth/validate", nil)
	require.NoError(t, err)
	require.Empty(t, seen.Header, "another browser inherits nothing")
}
