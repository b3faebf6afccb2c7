package tracing

import (
	"context"
	"log/slog"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// maxPending is the maximum number of ended spans that may wait for the collector. Each takes about a
// kilobyte of memory.
const maxPending = 4096

// outbox holds ended spans until the collector has them. If too many wait, it drops further ones.
type outbox struct {
	sdktrace.SpanProcessor // sends spans in batches
	pending                atomic.Int64
	spans                  *prometheus.CounterVec
	stop                   context.CancelFunc // cancels the exports in flight
}

func newOutbox(sender sdktrace.SpanExporter, log *slog.Logger) *outbox {
	ctx, stop := context.WithCancel(context.Background())
	o := &outbox{stop: stop, spans: prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "dapple", Subsystem: "tracing", Name: "spans_total",
		Help: "Spans of traced requests, by outcome: sent, failed (the collector did not accept them), dropped (the send queue was full).",
	}, []string{"outcome"})}
	o.SpanProcessor = sdktrace.NewBatchSpanProcessor(&delivery{SpanExporter: sender, outbox: o, ctx: ctx, log: log}, sdktrace.WithMaxQueueSize(maxPending))
	return o
}

func (o *outbox) OnEnd(span sdktrace.ReadOnlySpan) {
	if o.pending.Add(1) > maxPending {
		o.pending.Add(-1)
		o.spans.WithLabelValues("dropped").Inc()
		return
	}
	o.SpanProcessor.OnEnd(span)
}

// delivery exports batches of spans to the collector, and logs when exports start to fail.
type delivery struct {
	sdktrace.SpanExporter
	outbox  *outbox
	ctx     context.Context // cancelled when the outbox stops
	log     *slog.Logger
	failing bool
}

// ExportSpans implements sdktrace.SpanExporter. It always returns nil, because the OpenTelemetry library would
// print any error itself.
func (d *delivery) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(d.ctx, cancel)()
	err := d.SpanExporter.ExportSpans(ctx, spans)
	d.outbox.pending.Add(-int64(len(spans)))
	outcome := "sent"
	if err != nil {
		outcome = "failed"
	}
	d.outbox.spans.WithLabelValues(outcome).Add(float64(len(spans)))
	if failing := err != nil; failing != d.failing {
		d.failing = failing
		if failing {
			d.log.Warn("the collector does not take spans; they are lost until it does", "error", err)
		} else {
			d.log.Info("the collector takes spans again")
		}
	}
	return nil
}
