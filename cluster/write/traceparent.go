package write

import (
	"context"

	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// traceparent is the name of the W3C Trace Context header. A node sends its value along with each traced command
// that it forwards to the leader.
const traceparent = "traceparent"

// traceparentsOf returns, for each proposed command, the W3C traceparent value of its current tracing span, or ""
// if the command is not traced. It returns nil if none is traced.
func traceparentsOf(ps []*Proposal) []string {
	if !anyTraced(ps) {
		return nil
	}
	all := make([]string, len(ps))
	for i, p := range ps {
		all[i] = p.traceparent()
	}
	return all
}

func (p *Proposal) traceparent() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stages == nil || p.stages.span == nil {
		return ""
	}
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(trace.ContextWithSpan(context.Background(), p.stages.span), carrier)
	return carrier[traceparent]
}

// withTraceparent returns a context with the span that a traceparent names, or ctx if it names none.
func withTraceparent(ctx context.Context, parent string) context.Context {
	return propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{traceparent: parent})
}

// encodeTraced returns the body of a call that forwards commands with their W3C traceparent values. The body holds
// the number of commands, a length-prefixed traceparent for each, and then the encoded commands.
func encodeTraced(parents []string, commands []byte) []byte {
	return append(appendTexts(nil, parents), commands...)
}

// decodeTraced decodes the body of a call that forwards commands with their W3C traceparent values. It returns an
// error if the body is malformed.
func decodeTraced(b []byte) (commands []command.Command, parents []string, err error) {
	if parents, b, err = parseTexts(b); err != nil {
		return nil, nil, err
	}
	if commands, err = DecodeCommands(b); err == nil && len(commands) != len(parents) {
		err = core.ErrWire
	}
	return commands, parents, err
}
