// Package tracing sends the spans of requests to an OpenTelemetry collector.
package tracing

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.43.0"
	"go.opentelemetry.io/otel/trace"
)

// closeTime bounds how long Close waits for the collector.
const closeTime = 2 * time.Second

// Config names the collector, and the node whose spans it receives.
type Config struct {
	// Endpoint is the URL of a collector that speaks OTLP over HTTP. Without a path, it is /v1/traces.
	Endpoint string
	// Node is the name of this node, Version that of the program.
	Node, Version string
	Logger        *slog.Logger
}

// Tracing records spans and sends them in the background. It is safe for concurrent use.
type Tracing struct {
	provider *sdktrace.TracerProvider
	outbox   *outbox
}

// Start returns the Tracing of a node. It does not wait for the collector. The variables OTEL_* for
// exporters and resources apply too.
func Start(ctx context.Context, cfg Config) (*Tracing, error) {
	sender, err := newSender(ctx, cfg.Endpoint)
	if err != nil {
		return nil, err
	}
	of, err := describeNode(ctx, cfg)
	if err != nil {
		return nil, err
	}
	out := newOutbox(sender, cfg.Logger)
	return &Tracing{
		// Sample every span. The server has already chosen the requests to trace, and starts no span for the
		// others.
		provider: sdktrace.NewTracerProvider(sdktrace.WithSampler(sdktrace.AlwaysSample()), sdktrace.WithResource(of), sdktrace.WithSpanProcessor(out)),
		outbox:   out,
	}, nil
}

// Check returns the error with which Start would refuse a configuration, and logs the same warnings.
func Check(ctx context.Context, cfg Config) error {
	sender, err := newSender(ctx, cfg.Endpoint)
	if err != nil {
		return err
	}

	_, err = describeNode(ctx, cfg)
	return errors.Join(err, sender.Shutdown(ctx))
}

// newSender returns the exporter to a collector. It does not connect yet.
func newSender(ctx context.Context, collector string) (sdktrace.SpanExporter, error) {
	endpoint, err := traceURL(collector)
	if err != nil {
		return nil, err
	}

	sender, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(endpoint))
	if err != nil {
		return nil, fmt.Errorf("collector %s: %w", endpoint, err)
	}
	return sender, nil
}

// describeNode returns the attributes of all spans. It leaves out malformed ones from the environment, with a warning.
func describeNode(ctx context.Context, cfg Config) (*resource.Resource, error) {
	described, err := resource.New(ctx, resource.WithAttributes(
		semconv.ServiceName("dapple"), semconv.ServiceInstanceID(cfg.Node), semconv.ServiceVersion(cfg.Version),
	), resource.WithFromEnv())
	if errors.Is(err, resource.ErrPartialResource) {
		cfg.Logger.Warn("the spans lack a part of OTEL_RESOURCE_ATTRIBUTES: write each attribute as KEY=VALUE", "error", err)
		return described, nil
	}
	if err != nil {
		return nil, fmt.Errorf("resource of the spans: %w", err)
	}
	return described, nil
}

// traceURL returns the URL to which spans are posted.
func traceURL(endpoint string) (string, error) {
	u, err := url.Parse(endpoint)
	if err != nil {
		return "", fmt.Errorf("the collector's URL: %w", err)
	}
	if u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return "", fmt.Errorf("the collector's URL %q must be like http://HOST:4318", endpoint)
	}
	if strings.Trim(u.Path, "/") == "" {
		u.Path = "/v1/traces"
	}
	return u.String(), nil
}

// Tracer returns the tracer that starts the node's spans.
func (t *Tracing) Tracer() trace.Tracer {
	return t.provider.Tracer("github.com/dapple-catalogue/dapple")
}

// Collector returns the Prometheus metrics about the export of trace spans.
func (t *Tracing) Collector() prometheus.Collector { return t.outbox.spans }

// Close sends the spans that wait, for at most two seconds. Spans that end afterwards are lost.
func (t *Tracing) Close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, closeTime)
	defer cancel()
	defer t.outbox.stop()
	if err := t.provider.Shutdown(ctx); err != nil && ctx.Err() == nil {
		return fmt.Errorf("end of tracing: %w", err)
	}
	return nil
}
