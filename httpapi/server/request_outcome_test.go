package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/limits"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// clientManner says what the client of a test does after it has sent its request.
type clientManner int

const (
	readsAll clientManner = iota
	hangsUp
	hangsUpAfterHeader
	neverReads
)

func failWith(err error) func(*edge.Request) {
	return func(req *edge.Request) { req.Fail(err) }
}

func failWithCode(code command.Code) func(*edge.Request) {
	return failWith(command.Errorf(code, "no"))
}

// afterLeaving returns a handler that continues once the client has left.
func afterLeaving(then func(*edge.Request)) func(*edge.Request) {
	return func(req *edge.Request) {
		<-req.Context().Done()
		then(req)
	}
}

// streamThen returns a handler that begins a stream, and ends it with err.
func streamThen(err error) func(*edge.Request) {
	return func(req *edge.Request) {
		st := req.Stream(edge.TypeLines)
		_ = st.Push([]byte("{}\n"))
		st.Finish(err)
	}
}

func streamForever(req *edge.Request) {
	st := req.Stream(edge.TypeBytes)
	var err error
	for err == nil {
		err = st.Push(make([]byte, 64<<10))
	}
	st.Finish(err)
}

// streamUntilLeaving begins a stream, and then has nothing to send.
func streamUntilLeaving(req *edge.Request) {
	st := req.Stream(edge.TypeLines)
	_ = st.Push([]byte("{}\n"))
	<-req.Context().Done()
	st.Finish(req.Context().Err())
}

func TestOutcomesOfRequests(t *testing.T) {
	succeed := (*edge.Request).WriteEmpty
	unanswered := &command.Error{Code: command.CodeUnknownOutcome, Message: "no answer", Err: context.Canceled}
	awaitIndex := func(req *edge.Request) { req.Fail(req.WaitApplied(1 << 40)) }
	writeMuch := func(req *edge.Request) { req.Write(http.StatusOK, edge.TypeBytes, make([]byte, 32<<20)) }
	panicLate := func(req *edge.Request) {
		req.Writer.Flush()
		panic("oops")
	}

	for name, c := range map[string]struct {
		route  edge.Route
		client clientManner
		// want is the kind and the outcome, or "" if the request must not count.
		want   string
		status int
	}{
		"read":                    {edge.Get("/x", succeed), readsAll, "read ok", 200},
		"write":                   {edge.Put("/x", succeed), readsAll, "write ok", 200},
		"POST that reads":         {edge.Post("/x", succeed).Reading(), readsAll, "read ok", 200},
		"probe":                   {edge.Get("/readyz", failWithCode(command.CodeNoLeader)), readsAll, "", 503},
		"unknown item":            {edge.Get("/x", failWithCode(command.CodeDIDNotFound)), readsAll, "read client_error", 404},
		"mistake with status 500": {edge.Put("/replicas", failWithCode(command.CodeStateForbidden)), readsAll, "write client_error", 500},
		"closed RSE":              {edge.Post("/x", failWithCode(command.CodeRSEBlocked)), readsAll, "write client_error", 503},
		"own share":               {edge.Get("/x", failWith(limits.OverShare("l", 0, "no"))), readsAll, "read client_error", 503},
		"too often":               {edge.Get("/x", failWith(limits.TooOften("l", 0, "no"))), readsAll, "read client_error", 429},
		"limit of the node":       {edge.Get("/x", failWith(limits.OverLimit("l", 0, "no"))), readsAll, "read failed", 503},
		"no leader":               {edge.Put("/x", failWithCode(command.CodeNoLeader)), readsAll, "write failed", 503},
		"full disk":               {edge.Put("/x", failWithCode(command.CodeDiskLow)), readsAll, "write failed", 507},
		"timeout of the node":     {edge.Get("/x", failWith(context.DeadlineExceeded)), readsAll, "read failed", 503},
		"canceled by the node":    {edge.Get("/x", failWith(context.Canceled)), readsAll, "read failed", 503},
		"panic":                   {edge.Get("/x", func(*edge.Request) { panic("oops") }), readsAll, "read failed", 500},
		"panic after the header":  {edge.Get("/x", panicLate), readsAll, "read failed", 200},
		"stream cut short":        {edge.Get("/x", streamThen(errors.New("bad record"))), readsAll, "read failed", 200},
		"feed overtakes reader":   {edge.Get("/changes", streamThen(command.Errorf(command.CodeChangesGone, "gone"))), readsAll, "read client_error", 200},
		"stream is not read":      {edge.Get("/x", streamForever), neverReads, "read client_error", 200},
		"response is not read":    {edge.Get("/x", writeMuch), neverReads, "read client_error", 200},
		"leaves a scan":           {edge.Get("/x", afterLeaving(failWith(context.Canceled))), hangsUp, "read client_left", 499},
		"leaves a write":          {edge.Put("/x", afterLeaving(failWith(unanswered))), hangsUp, "write client_left", 499},
		"leaves a wait":           {edge.Get("/x", awaitIndex), hangsUp, "read client_left", 499},
		"leaves a stream":         {edge.Get("/x", streamUntilLeaving), hangsUpAfterHeader, "read client_left", 200},
		"leaves the feed":         {edge.Get("/changes", streamUntilLeaving), hangsUpAfterHeader, "read ok", 200},
		"leaves before a success": {edge.Put("/x", afterLeaving(succeed)), hangsUp, "write client_left", 200},
		"leaves before a 404":     {edge.Get("/x", afterLeaving(failWithCode(command.CodeDIDNotFound))), hangsUp, "read client_left", 404},
		"leaves before a fault":   {edge.Get("/x", afterLeaving(failWith(errors.New("bad record")))), hangsUp, "read failed", 500},
	} {
		for _, netHTTP := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", net/http ", netHTTP), func(t *testing.T) {
				t.Parallel()
				page, accessLog := serveOnce(t, c.route, c.client, netHTTP)

				require.Contains(t, accessLog, fmt.Sprintf(`HTTP/1.1" %d `, c.status))
				require.Contains(t, page, fmt.Sprintf("dapple_http_requests_total code=%d ", c.status))
				require.Equal(t, 8, strings.Count(page, "dapple_http_outcomes_total"))

				counted := ""
				for _, series := range regexp.MustCompile(`dapple_http_outcomes_total kind=(\w+) outcome=(\w+) 1\n`).FindAllStringSubmatch(page, -1) {
					counted += series[1] + " " + series[2]
				}
				require.Equal(t, c.want, counted)
			})
		}
	}
}

// serveOnce sends one request to a new server. It returns the server's counters, one per line, and its access log.
func serveOnce(t *testing.T, route edge.Route, client clientManner, netHTTP bool) (counters, accessLog string) {
	t.Helper()
	var log apitest.Log
	ts := newRouteServer(t, nil, func(cfg *edge.Config) {
		cfg.AccessLog, cfg.NetHTTP, cfg.Limits.Wait = &log, netHTTP, time.Hour
		if client == neverReads {
			cfg.Limits.Stall = 100 * time.Millisecond
		}
	})

	began, handler := make(chan struct{}), route.Handler
	route.Handler = func(req *edge.Request) {
		close(began)
		handler(req)
	}
	ts.route(route)

	conn := apitest.RawRequest(t, ts.Start(), route.Method+" "+route.Path+" HTTP/1.1\r\nHost: n1\r\nX-Rucio-Auth-Token: as-root\r\n\r\n")
	<-began
	switch client {
	case hangsUpAfterHeader:
		_, err := conn.Read(make([]byte, 1))
		require.NoError(t, err)
		require.NoError(t, conn.Close())
	case hangsUp:
		require.NoError(t, conn.Close())
	case readsAll:
		go io.Copy(io.Discard, conn)
	}
	require.Eventually(t, func() bool { return log.String() != "" }, time.Minute, time.Millisecond)

	families, err := ts.Registry().Gather()
	require.NoError(t, err)
	var page bytes.Buffer
	for _, family := range families {
		for _, series := range family.GetMetric() {
			page.WriteString(family.GetName())
			for _, label := range series.GetLabel() {
				fmt.Fprintf(&page, " %s=%s", label.GetName(), label.GetValue())
			}
			fmt.Fprintln(&page, "", series.GetCounter().GetValue())
		}
	}
	return page.String(), log.String()
}
