package system

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testotlp"
)

const callerSpan = "00f067aa0ba902b7"

func traceID(i int) string { return fmt.Sprintf("4bf92f3577b34da6a3ce929d0e0e473%d", i) }

// TestTraceOfAWrite writes at every node with a traceparent. The trace of a write at a follower has
// the spans of two nodes.
func TestTraceOfAWrite(t *testing.T) {
	t.Parallel()
	collector := testotlp.Start(t)
	c := testcluster.Start(t, 3, withPassword, func(cfg *node.Config) { cfg.OTLPEndpoint = collector.URL })
	write := func(at *client, i int, flags string) {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, fmt.Sprintf("%s/accounts/root/scopes/traced%d%s", at.base, i, flags), nil)
		require.NoError(t, err)
		request.Header.Set("Traceparent", fmt.Sprintf("00-%s-%s-%s", traceID(i), callerSpan, flags))
		request.Header.Set("X-Request-Id", fmt.Sprint("request-", i, "-", flags))
		status, _, body, err := at.send(request)
		require.NoError(t, err)
		require.Equal(t, http.StatusCreated, status, "%s", body)
	}
	for i, at := range clientsOf(t, c) {
		write(at, i, "01")
		write(at, i, "00")
	}
	for i := range 3 {
		c.StopNode(i) // sends what is left
	}

	spans, forwarded := collector.Spans(), 0
	for i := range 3 {
		trace := spansOf{t, spans, traceID(i)}
		at := fmt.Sprint("node", i+1)
		request := trace.below(callerSpan, "POST /accounts/:account/scopes/:scope")
		require.Equal(t, at, request.Node)
		require.Equal(t, fmt.Sprint("request-", i, "-01"), request.Attributes["dapple.request_id"])
		require.Equal(t, []string{"dapple.request_id", "http.request.method", "http.response.status_code", "http.route"},
			slices.Sorted(maps.Keys(request.Attributes)), "nothing that may be secret")
		parent, leader := request, at
		if forward, found := trace.find(request.ID, "forward"); found {
			require.Equal(t, at, trace.below(request.ID, "queue").Node)
			require.Equal(t, at, forward.Node)
			parent, leader = forward, trace.below(forward.ID, "commit").Node
			require.NotEqual(t, at, leader)
			forwarded++
		}
		queue, commit, apply := trace.below(parent.ID, "queue"), trace.below(parent.ID, "commit"), trace.below(parent.ID, "apply")
		require.Equal(t, []string{leader, leader, leader}, []string{queue.Node, commit.Node, apply.Node})
		require.LessOrEqual(t, queue.End, commit.Start)
		require.Equal(t, commit.End, apply.Start)
		require.LessOrEqual(t, apply.Start, apply.End)
	}
	require.NotZero(t, forwarded, "at least two of the nodes do not lead")
	for _, span := range spans {
		require.Contains(t, []string{traceID(0), traceID(1), traceID(2)}, span.Trace, "%s is not of a traced request", span.Name)
	}
}

// spansOf has the spans of one trace among those of others.
type spansOf struct {
	t     *testing.T
	all   []testotlp.Span
	trace string
}

// find returns the last span of a name below another one that did not fail: a write may be sent
// again.
func (s spansOf) find(parent, name string) (found testotlp.Span, ok bool) {
	for _, span := range s.all {
		if span.Trace == s.trace && span.Parent == parent && span.Name == name && !span.Failed && span.Start >= found.Start {
			found, ok = span, true
		}
	}
	return found, ok
}

func (s spansOf) below(parent, name string) testotlp.Span {
	s.t.Helper()
	span, found := s.find(parent, name)
	require.True(s.t, found, "no span %q below %s in %+v", name, parent, s.all)
	return span
}
