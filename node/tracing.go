package node

import (
	"context"
	"fmt"

	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/node/tracing"
)

// startTracing starts the export of spans if a collector is configured.
func (n *Node) startTracing(ctx context.Context, cfg Config) (err error) {
	if cfg.OTLPEndpoint == "" {
		return nil
	}
	n.tracing, err = tracing.Start(ctx, tracing.Config{Endpoint: cfg.OTLPEndpoint, Node: cfg.NodeID, Version: cfg.Version, Logger: cfg.Logger})
	if err != nil {
		return fmt.Errorf("otlp-endpoint: %w", err)
	}
	return nil
}

// tracer returns the node's tracer, or nil if tracing is off.
func (n *Node) tracer() trace.Tracer {
	if n.tracing == nil {
		return nil
	}
	return n.tracing.Tracer()
}
