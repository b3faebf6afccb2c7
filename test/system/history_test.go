package system

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	"github.com/stretchr/testify/require"
)

// checkTime bounds the search for an order of a history; a search that takes longer fails the test.
const checkTime = time.Minute

// registerInput is a write of a value to a register, or a read where the value is 0. The output of a read is an int64.
type registerInput struct {
	register string
	value    int64
}

// registers are independent of each other, and 0 at the beginning.
var registers = porcupine.Model{
	Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
		place := map[string]int{}
		for _, o := range history {
			name := o.Input.(registerInput).register
			if _, known := place[name]; !known {
				place[name], parts = len(parts), append(parts, nil)
			}
			parts[place[name]] = append(parts[place[name]], o)
		}
		return parts
	},
	Init: func() any { return int64(0) },
	Step: func(state, input, output any) (bool, any) {
		if value := input.(registerInput).value; value != 0 {
			return true, value
		}
		return output == state, state
	},
}

// history gathers operations with the times between which they took effect.
type history struct {
	mu    sync.Mutex
	start time.Time
	all   []porcupine.Operation
	// gaveUp counts requests whose client did not wait for an answer any longer.
	gaveUp atomic.Int64
	// earlier are the nodes of the previous release, whose default reads may fall back.
	earlier []*client
	// lastServed has the start of each node's latest read with the status 200, by the node's URL.
	lastServed map[string]int64
	// refusals are the reads that got 503, which says nothing about the data.
	refusals []refusedRead
}

func (h *history) now() int64 { return int64(time.Since(h.start)) }

func (h *history) add(client int, input registerInput, output any, call, back int64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.all = append(h.all, porcupine.Operation{ClientId: client, Input: input, Output: output, Call: call, Return: back})
}

// operationsBetween is how many operations end between two cuts, at least.
const operationsBetween = 60

// awaitMore waits until so many more operations have ended.
func (h *history) awaitMore(t *testing.T, more int) {
	t.Helper()
	want := h.count() + more
	require.Eventually(t, func() bool { return h.count() >= want }, patience, 5*time.Millisecond, "the operations stand still")
}

// count returns how many operations have ended.
func (h *history) count() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.all)
}

// TestHistoryIsLinearizable writes and reads a few registers and files on all nodes while nodes are cut off, and looks for an order of all that
// each client was told. A write of unknown outcome may take effect at any time after it was sent, or never.
func TestHistoryIsLinearizable(t *testing.T) {
	t.Parallel()
	c := newCutCluster(t)
	cuts := 6
	if testing.Short() {
		cuts = 2
	}
	h, stop := startHistory(t, c.nodes)
	files := startFileHistory(t, c.nodes)
	for i := range cuts {
		leader, follower := c.leader()
		if i%3 == 2 {
			leader = follower
		}
		before := h.gaveUp.Load()
		c.isolate(leader, func() {
			files.revokeNext()
			if i%2 == 0 { // a client has given up, or none was waiting for the leader when it was cut off
				enough := h.count() + operationsBetween
				require.Eventually(t, func() bool { return h.gaveUp.Load() > before || h.count() >= enough }, patience, 5*time.Millisecond, "the clients stand still")
			}
		})
		h.awaitMore(t, operationsBetween)
		h.awaitReads(t, c.nodes)
	}
	stop()
	h.requireLinearizable(t)
	files.finish()
}

// startHistory runs clients that write and read a few registers at random nodes, until stop is called or the test
// ends. They send neither a consistency level nor cookies. earlier are those of the nodes that run the previous release.
func startHistory(t *testing.T, nodes []*client, earlier ...*client) (h *history, stop func()) {
	t.Helper()
	l := &readLoad{t: t, nodes: nodes}
	nodes[0].must(t, http.MethodPost, "/accounts/root/scopes/"+loadScope, nil, 201)
	var all []*register
	for range 4 {
		all = append(all, l.newRegister())
	}
	h = &history{start: time.Now(), earlier: earlier}
	var stopped atomic.Bool
	var clients sync.WaitGroup
	for id := range 12 {
		clients.Go(func() {
			for i := 1; !stopped.Load(); i++ {
				r := all[rand.IntN(len(all))]
				if rand.IntN(2) == 0 {
					h.write(l, id, r, int64(id*1_000_000+i))
				} else {
					h.read(l, id, r)
				}
			}
		})
	}
	stop = func() {
		stopped.Store(true)
		clients.Wait()
	}
	t.Cleanup(stop)
	return h, stop
}

// requireLinearizable checks the history. It drops the writes of unknown outcome that no read has seen: they can
// always be ordered last, and each would double the search.
func (h *history) requireLinearizable(t *testing.T) {
	t.Helper()
	seen := map[any]bool{}
	for _, o := range h.all {
		seen[o.Output] = true
	}
	checked := slices.DeleteFunc(slices.Clone(h.all), func(o porcupine.Operation) bool {
		return o.Return == math.MaxInt64 && !seen[o.Input.(registerInput).value]
	})
	t.Logf("%d operations, %d unseen writes of unknown outcome, %d refused reads", len(checked), len(h.all)-len(checked), len(h.refusals))
	require.NotEmpty(t, h.lastServed, "no read was served")
	require.Equal(t, porcupine.Ok, porcupine.CheckOperationsTimeout(registers, checked, checkTime), "the history is not linearizable")
}

// write records a write, and reports whether it was acknowledged.
func (h *history) write(l *readLoad, id int, r *register, value int64) bool {
	call := h.now()
	got, err := l.ask(l.node(), http.MethodPost, r.path()+"/project", fmt.Sprintf(`{"value": "%d"}`, value), nil)
	if err != nil {
		h.gaveUp.Add(1)
	}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED): // it was not sent
	case err != nil || got.status == http.StatusGatewayTimeout:
		h.add(id, registerInput{r.name, value}, nil, call, math.MaxInt64)
	case got.status == http.StatusCreated:
		h.add(id, registerInput{r.name, value}, nil, call, h.now())
	case got.status != http.StatusServiceUnavailable: // which says that nothing was done
		l.t.Errorf("write: %d %s", got.status, got.body)
	}
	return got.status == http.StatusCreated
}

// read records a default read, and reports whether it got a response. No header excuses a node of this release.
func (h *history) read(l *readLoad, id int, r *register) bool {
	node, call := l.node(), h.now()
	got, err := l.ask(node, http.MethodGet, r.path(), "", nil)
	switch {
	case err != nil:
		h.gaveUp.Add(1)
	case slices.Contains(h.earlier, node) && got.header.Get("X-Dapple-Consistency") == "local": // that release promises nothing
	case got.status == http.StatusOK:
		h.add(id, registerInput{r.name, 0}, got.value, call, h.now())
		h.noteServed(node, call)
	case got.status == http.StatusServiceUnavailable && isNotFresh(got.body):
		h.noteRefusal(node, call, got.body)
	default: // such as 404, although the register exists
		l.t.Errorf("read: %d %s", got.status, got.body)
	}
	return err == nil
}

// What the check is for: it finds a read that is too old, and lets an unknown write come late.
func TestHistoryCheckFindsStaleReads(t *testing.T) {
	var h history
	write, read := registerInput{"r", 7}, registerInput{"r", 0}
	h.add(1, write, nil, 10, math.MaxInt64)
	h.add(2, read, int64(0), 20, 30)
	h.add(2, read, int64(7), 40, 50)
	require.Equal(t, porcupine.Ok, porcupine.CheckOperationsTimeout(registers, h.all, checkTime))
	h.add(3, read, int64(0), 60, 70)
	require.Equal(t, porcupine.Illegal, porcupine.CheckOperationsTimeout(registers, h.all, checkTime))
}
