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

// The stages that a write command passes through, each traced as a span. A command that is resent repeats some of
// them.
const (
	queued     Stage = "queue"   // waiting in the node's queue of proposed writes
	forwarded  Stage = "forward" // waiting for the leader's response
	committing Stage = "commit"  // waiting until a majority has stored the entry
	applying   Stage = "apply"   // waiting for the state machine
)

// stages records each stage of one command as a span.
type stages struct {
	tracer trace.Tracer
	parent trace.SpanContext
	span   trace.Span // span of the current stage, or nil between stages; guarded by Proposal.mu
}

// startTrace makes the proposal record its stages as children of the span in ctx, if that span is sampled.
// tracer is nil on nodes that trace nothing. Call it before the proposal is added to a Queue.
func (p *Proposal) startTrace(ctx context.Context, tracer trace.Tracer) {
	if tracer == nil {
		return
	}
	if parent := trace.SpanContextFromContext(ctx); parent.IsSampled() {
		p.stages = &stages{tracer: tracer, parent: parent}
	}
}

// anyTraced reports whether any of the proposals records trace spans.
func anyTraced(ps []*Proposal) bool {
	return slices.ContainsFunc(ps, func(p *Proposal) bool { return p.stages != nil })
}

// enterStage starts the trace span of the stage next for each proposal that is traced.
func enterStage(next Stage, ps ...*Proposal) {
	for _, p := range ps {
		if p.stages != nil {
			p.enterStage(next, time.Now())
		}
	}
}

// enterApplyStage starts the trace span for applying the proposal's command to the state machine. begun is the time
// at which applying started; if it is zero, no span is started. Call it before handleResult finishes the proposal.
func (p *Proposal) enterApplyStage(begun time.Time) {
	if p.stages != nil && !begun.IsZero() {
		p.enterStage(applying, begun)
	}
}

// enterStage ends the trace span of the proposal's current stage, such as "queue", and starts that of the next.
func (p *Proposal) enterStage(next Stage, at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.finished {
		return
	}
	s := p.stages
	s.end(at, nil)
	_, s.span = s.tracer.Start(trace.ContextWithSpanContext(context.Background(), s.parent), string(next), trace.WithTimestamp(at))
}

// leaveStage ends the trace span of the proposal's current stage. err is the stage's failure, or nil. The caller
// holds p.mu.
func (p *Proposal) leaveStage(err *command.Error) {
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
