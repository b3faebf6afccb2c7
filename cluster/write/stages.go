package write

import (
	"context"
	"slices"
	"time"

	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/trace"

	"github.com/dapple-catalogue/dapple/command"
)

// Stage names the step that a command is waiting for, as it appears in the spans of traced requests.
type Stage string

// The stages of a command. One that is sent again passes through some of them again.
const (
	queued     Stage = "queue"   // its turn in the queue
	forwarded  Stage = "forward" // the answer of the leader
	committing Stage = "commit"  // a majority that has its entry in the log
	applying   Stage = "apply"   // the state machine
)

// stages records what one command waits for, each stage as a span.
type stages struct {
	tracer trace.Tracer
	parent trace.SpanContext
	span   trace.Span // of the present stage, nil between two; under the proposal's mu
}

// trace lets the proposal record its stages below the span in ctx, if there is one that is sampled.
// tracer is nil on nodes that trace nothing. Call trace before the proposal is added to a Queue.
func (p *Proposal) trace(ctx context.Context, tracer trace.Tracer) {
	if tracer == nil {
		return
	}
	if parent := trace.SpanContextFromContext(ctx); parent.IsSampled() {
		p.stages = &stages{tracer: tracer, parent: parent}
	}
}

// traced reports whether any of the proposals records its stages.
func traced(ps []*Proposal) bool {
	return slices.ContainsFunc(ps, func(p *Proposal) bool { return p.stages != nil })
}

// enter begins the next stage of all proposals that record theirs.
func enter(next Stage, ps ...*Proposal) {
	for _, p := range ps {
		if p.stages != nil {
			p.enter(next, time.Now())
		}
	}
}

// applied tells a proposal when the state machine began with its entry, zero if that is not known.
// Call it before answered.
func (p *Proposal) applied(begun time.Time) {
	if p.stages != nil && !begun.IsZero() {
		p.enter(applying, begun)
	}
}

// enter ends the present stage and begins the next one.
func (p *Proposal) enter(next Stage, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return
	}
	s := p.stages
	s.end(at, nil)
	_, s.span = s.tracer.Start(trace.ContextWithSpanContext(context.Background(), s.parent), string(next), trace.WithTimestamp(at))
}

// leave ends the present stage; err is why it failed, nil if it did not. The caller holds mu.
func (p *Proposal) leave(err *command.Error) {
	if p.stages != nil {
		p.stages.end(time.Now(), err)
	}
}

func (s *stages) end(at time.Time, err *command.Error) {
	if s.span == nil {
		return
	}
	if err != nil {
		s.span.SetStatus(codes.Error, err.Error())
	}
	s.span.End(trace.WithTimestamp(at))
	s.span = nil
}
