package write

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.opentelemetry.io/otel/codes"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

const caller = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"

// A command that is sent twice passes through some stages twice. The second leader records its
// stages below the one that its caller is in.
func TestStages(t *testing.T) {
	recorder := tracetest.NewSpanRecorder()
	tracer := sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(recorder)).Tracer("")
	q := newQueue(10, 1<<20)
	s, err := newSequence()
	require.NoError(t, err)
	p, plain := newProposal(t.Context(), command.Command{}), newProposal(t.Context(), command.Command{})
	p.startTrace(withTraceparent(t.Context(), caller), tracer)
	plain.startTrace(t.Context(), tracer)
	require.Nil(t, q.add(p))
	require.Nil(t, q.add(plain))
	send := func(to Stage) []*Proposal {
		ps, _ := prepareGroup(q.takeGroup(2, 1<<20, true, true), s)
		enterStage(to, ps...)
		return ps
	}
	ps := send(forwarded)
	parents := traceparentsOf(ps)
	require.Len(t, parents, 2)
	require.Empty(t, parents[1])
	require.True(t, p.handleFailure(true, command.Errorf(command.CodeNotLeader, "no")))
	q.requeue([]*Proposal{p})
	send(committing)
	begun := time.Now()
	p.enterApplyStage(begun)
	p.handleResult(command.Result{})
	p.enterApplyStage(begun) // late
	require.Nil(t, traceparentsOf([]*Proposal{plain}))

	var names []string
	for _, span := range recorder.Ended() {
		names = append(names, span.Name())
		require.Equal(t, "00f067aa0ba902b7", span.Parent().SpanID().String())
		require.Equal(t, span.Name() == "forward", span.Status().Code == codes.Error)
	}
	require.Equal(t, []string{"queue", "forward", "queue", "commit", "apply"}, names)
	require.Len(t, recorder.Started(), len(names), "every stage ends")
	require.True(t, begun.Equal(recorder.Ended()[4].StartTime()))

	remote := newForwarded(t.Context(), command.Command{})
	remote.startTrace(withTraceparent(t.Context(), parents[0]), tracer)
	require.Equal(t, recorder.Ended()[1].SpanContext().SpanID(), remote.stages.parent.SpanID())
}

// Commands that are not traced cost nothing, whether or not others are.
func TestUntracedStagesAllocateNothing(t *testing.T) {
	tracer := sdktrace.NewTracerProvider().Tracer("")
	p := newProposal(t.Context(), command.Command{})
	ctx, ps := context.Background(), []*Proposal{p}
	require.Zero(t, testing.AllocsPerRun(100, func() {
		p.startTrace(ctx, nil)
		p.startTrace(ctx, tracer)
		enterStage(queued, p)
		enterStage(committing, ps...)
		p.enterApplyStage(time.Time{})
		if traceparentsOf(ps) != nil || anyTraced(ps) {
			t.Fail()
		}
	}))
}

func TestTracedForwarding(t *testing.T) {
	commands := []command.Command{{Type: 10, Issuer: "root", Payload: []byte("x")}, {Type: 11, Payload: []byte{}}}
	parents := []string{"", caller}
	b := encodeTraced(parents, EncodeCommands(commands))
	decoded, back, err := decodeTraced(b)
	require.NoError(t, err)
	require.Equal(t, commands, decoded)
	require.Equal(t, parents, back)
	for i := range b {
		_, _, err := decodeTraced(b[:i])
		require.Error(t, err, "%d bytes", i)
	}
	_, _, err = decodeTraced(encodeTraced(parents[:1], EncodeCommands(commands)))
	require.ErrorIs(t, err, core.ErrWire)
}
