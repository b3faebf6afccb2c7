package system

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// longFailover is the time after which a failover excuses refusals, because a node refuses reads once one has waited
// for 5 s. That read may be a little older than the fault. Only a busy machine makes a failover that long.
const longFailover = 3 * time.Second

// refusedRead is a default read that got 503.
type refusedRead struct {
	node, message string
	call, back    int64
}

// isNotFresh reports whether a 503 says that the node could miss writes. A history excuses no other cause.
func isNotFresh(body []byte) bool {
	return slices.ContainsFunc([]string{"consistency=local", "has not caught up", "still starting"}, func(cause string) bool {
		return bytes.Contains(body, []byte(cause))
	})
}

func (h *history) noteServed(node *client, call int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lastServed == nil {
		h.lastServed = map[string]int64{}
	}
	h.lastServed[node.base] = max(h.lastServed[node.base], call)
}

func (h *history) noteRefusal(node *client, call int64, body []byte) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.refusals = append(h.refusals, refusedRead{node: node.base, message: string(body), call: call, back: h.now()})
}

// refusedReads returns the refusals so far.
func (h *history) refusedReads() []refusedRead {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.refusals)
}

// awaitReads waits until each of the nodes has served a read that began after the call.
func (h *history) awaitReads(t *testing.T, nodes []*client) {
	t.Helper()
	start := h.now()
	require.Eventually(t, func() bool {
		h.mu.Lock()
		defer h.mu.Unlock()
		return !slices.ContainsFunc(nodes, func(node *client) bool { return h.lastServed[node.base] < start })
	}, patience, 5*time.Millisecond, "a node serves no reads")
}

// requireReadsThrough calls fail, which makes the leader fail. It requires that the other nodes serve reads before and
// after that, and refuse none in between.
func (h *history) requireReadsThrough(t *testing.T, nodes []*client, leader *process, fail func()) {
	t.Helper()
	h.awaitReads(t, nodes)
	others := slices.DeleteFunc(slices.Clone(nodes), func(node *client) bool { return node.base == leader.url() })

	start := h.now()
	fail()
	h.awaitReads(t, others)

	forbidden := slices.DeleteFunc(h.refusedReads(), func(r refusedRead) bool {
		return r.node == leader.url() || r.call < start || r.back > start+int64(longFailover)
	})
	require.Empty(t, forbidden[:min(len(forbidden), 3)], "%d reads were refused during a failover", len(forbidden))
}
