package server

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/gin-gonic/gin"
	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"
	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

const (
	sampledCaller   = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
	unsampledCaller = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-00"
)

func newRecorder() (trace.Tracer, *tracetest.SpanRecorder) {
	recorder := tracetest.NewSpanRecorder()
	return sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer(""), recorder
}

// A traceparent decides whether a request is traced, and without a valid one the ratio does.
func TestWhatIsTraced(t *testing.T) {
	for _, c := range []struct {
		traceparent string
		ratio       float64
		traced      bool
	}{{"", 0, false}, {"", 1, true}, {sampledCaller, 0, true}, {unsampledCaller, 1, false}, {"nonsense", 0, false}, {"nonsense", 1, true}} {
		t.Run(fmt.Sprintf("%s/%g", c.traceparent, c.ratio), func(t *testing.T) {
			tracer, recorder := newRecorder()
			ts := newRouteServer(t, nil, func(cfg *edge.Config) { cfg.Tracer, cfg.TraceRatio = tracer, c.ratio })
			ts.route(edge.Get("/dids/:scope/*name", func(req *edge.Request) {
				require.Equal(t, c.traced, trace.SpanFromContext(req.Context()).IsRecording(), "for what the handler calls")
				req.WriteEmpty()
			}))
			ts.Do("GET", "/dids/s/n?secret=1", "", apitest.Header("Traceparent", c.traceparent)).Want(t, 200, "")
			ended := recorder.Ended()
			if !c.traced {
				require.Empty(t, ended)
				return
			}
			require.Len(t, ended, 1)
			require.Equal(t, "GET /dids/:scope/*name", ended[0].Name())
			require.Equal(t, c.traceparent == sampledCaller, ended[0].Parent().IsValid())
			require.NotContains(t, fmt.Sprint(ended[0].Attributes()), "secret")
		})
	}
}

func TestFailedSpans(t *testing.T) {
	tracer, recorder := newRecorder()
	ts := newRouteServer(t, nil, func(cfg *edge.Config) { cfg.Tracer, cfg.TraceRatio = tracer, 1 })
	ts.route(
		edge.Get("/broken", func(*edge.Request) { panic("oops") }),
		edge.Get("/cut", func(*edge.Request) { panic(http.ErrAbortHandler) }),
	)
	ts.Do("GET", "/broken", "").Want(t, 500, "RucioException")
	require.Panics(t, func() { ts.Do("GET", "/cut", "") })
	ts.Do("GET", "/none", "").Want(t, 404, "NotFound")
	ended := recorder.Ended()
	require.Len(t, ended, 3)
	require.Equal(t, codes.Error, ended[0].Status().Code)
	require.Equal(t, codes.Error, ended[1].Status().Code)
	require.Equal(t, codes.Unset, ended[2].Status().Code, "it is the client's fault")
	require.Equal(t, "GET unmatched", ended[2].Name())
}

// BenchmarkSpan tells what tracing adds to a request.
func BenchmarkSpan(b *testing.B) {
	tracer := sdktrace.NewTracerProvider().Tracer("")
	for _, c := range []struct {
		name, traceparent string
		spans             requestSpans
	}{{"off", "", requestSpans{}}, {"not traced", "", requestSpans{tracer, 0}}, {"caller not traced", unsampledCaller, requestSpans{tracer, 1}}, {"traced", "", requestSpans{tracer, 1}}} {
		b.Run(c.name, func(b *testing.B) {
			g, _ := gin.CreateTestContext(httptest.NewRecorder())
			plain := httptest.NewRequest(http.MethodGet, "/", nil)
			if c.traceparent != "" {
				plain.Header.Set("Traceparent", c.traceparent)
			}
			plain.Header.Set("X-Request-Id", "x")
			req := &edge.Request{Gin: g}
			b.ReportAllocs()
			for b.Loop() {
				req.Request = plain
				c.spans.startSpan(req)
				c.spans.endSpan(req, false)
			}
		})
	}
}
