package server

import (
	"math/rand/v2"
	"net/http"
	"strings"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// requestSpans starts and ends the tracing spans of requests. Only sampled requests get a span, so other requests pay nothing.
type requestSpans struct {
	tracer trace.Tracer // nil traces nothing
	ratio  float64      // share of the requests without a traceparent that are traced
}

// startSpan starts a span if the request's traceparent is sampled. Requests without a traceparent are sampled at random.
func (s *requestSpans) startSpan(req *edge.Request) {
	if s.tracer == nil {
		return
	}
	ctx := req.Context()
	if parents := req.Request.Header["Traceparent"]; parents != nil {
		if isUnsampled(parents[0]) {
			return
		}
		ctx = propagation.TraceContext{}.Extract(ctx, propagation.HeaderCarrier(req.Request.Header))
	}
	caller := trace.SpanContextFromContext(ctx)
	if caller.IsValid() && !caller.IsSampled() || !caller.IsValid() && rand.Float64() >= s.ratio {
		return
	}
	ctx, _ = s.tracer.Start(ctx, "request", trace.WithSpanKind(trace.SpanKindServer))
	req.Request = req.Request.WithContext(ctx)
}

// isUnsampled reports whether a traceparent of version 00 lacks the sampled flag, without parsing the rest.
func isUnsampled(traceparent string) bool {
	return len(traceparent) == 55 && strings.IndexByte("02468ace", traceparent[54]) >= 0
}

// endSpan ends the span of a request, if it has one. The span omits the path, query, headers and body, which
// may contain secrets.
func (s *requestSpans) endSpan(req *edge.Request, aborted bool) {
	if s.tracer == nil {
		return
	}
	span := trace.SpanFromContext(req.Context())
	if !span.IsRecording() {
		return
	}
	method, status := edge.MethodLabel(req.Request.Method), req.RecordedStatus()
	span.SetName(method + " " + req.RoutePath())
	span.SetAttributes(
		semconv.HTTPRequestMethodKey.String(method), semconv.HTTPRoute(req.RoutePath()), semconv.HTTPResponseStatusCode(status),
		attribute.String("dapple.request_id", req.ID()),
	)
	switch {
	case aborted:
		span.SetStatus(codes.Error, "the response was interrupted")
	case status >= http.StatusInternalServerError:
		span.SetStatus(codes.Error, "")
	}
	span.End()
}
