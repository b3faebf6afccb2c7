package write

import (
	"context"
	"encoding/binary"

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
	b := make([]byte, 0, len(commands)+len(parents)*64)
	b = binary.AppendUvarint(b, uint64(len(parents)))
	for _, parent := range parents {
		b = append(binary.AppendUvarint(b, uint64(len(parent))), parent...)
	}
	return append(b, commands...)
}

// decodeTraced decodes the body of a call that forwards commands with their W3C traceparent values. It returns an
// error if the body is malformed.
func decodeTraced(b []byte) (commands []command.Command, parents []string, err error) {
	count, b, err := parseCount(b)
	if err != nil {
		return nil, nil, err
	}
	parents = make([]string, count)
	for i := range parents {
		var length int
		if length, b, err = parseCount(b); err != nil || length > len(b) {
			return nil, nil, core.ErrWire
		}
		parents[i], b = string(b[:length]), b[length:]
	}
	if commands, err = DecodeCommands(b); err == nil && len(commands) != count {
		err = core.ErrWire
	}
	return commands, parents, err
}
