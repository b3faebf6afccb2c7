package system

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// verdict is what a writer was told about a write.
type verdict int

const (
	toldDone verdict = iota
	toldRefused
	toldUnknown
)

// datasetWriter adds datasets to the scope w. It returns the name of the last one, and what it was told about it.
type datasetWriter func(ctx context.Context, name string) (string, verdict)

func plainWriter(c *client) datasetWriter {
	return func(ctx context.Context, name string) (string, verdict) {
		status, _, err := c.do(ctx, http.MethodPost, "/dids/w/"+name, map[string]string{"type": "DATASET"})
		switch {
		case errors.Is(err, syscall.ECONNREFUSED):
		case err != nil, status == http.StatusBadGateway, status == http.StatusGatewayTimeout:
			return name, toldUnknown
		case status == http.StatusCreated:
			return name, toldDone
		}
		return name, toldRefused
	}
}

func goWriter(t *testing.T, cfg api.Config) datasetWriter {
	cfg.Attempts = 4
	c, err := api.New(cfg)
	require.NoError(t, err)
	t.Cleanup(c.Close)
	return func(ctx context.Context, name string) (string, verdict) {
		err := c.AddDID(ctx, api.DIDName{Scope: "w", Name: name}, "DATASET")
		switch {
		case err == nil:
			return name, toldDone
		case errors.Is(err, api.ErrUnknownOutcome) && !errors.Is(err, api.ErrBusy):
			return name, toldUnknown
		}
		return name, toldRefused
	}
}

func (w *witness) commandWriter(_ context.Context, name string) (string, verdict) {
	switch _, warnings, code := w.run("did", "add", "w:"+name); {
	case code == 0:
		return name, toldDone
	case code == 1 && strings.Contains(warnings, "outcome unknown"):
		return name, toldUnknown
	}
	return name, toldRefused
}

// pythonWriter writes with the Python client.
func (w *witness) pythonWriter() datasetWriter {
	interpreter := testrun.Python(w.t)
	return func(_ context.Context, name string) (string, verdict) {
		// One process makes many writes, so that one is likely in flight when the majority is lost.
		cmd := w.pythonCommand(interpreter, fmt.Sprintf(`
catalogue = dapple.Client(retry_for=0)
for i in range(20):
    name = %q + "-" + str(i)
    try:
        catalogue.request("POST", "/dids/w/" + name, {"type": "DATASET"})
    except dapple.OutcomeUnknown:
        raise SystemExit("unknown " + name)
    except dapple.DappleError:
        raise SystemExit("refused " + name)
print("done", name)`, name))
		out, err := cmd.CombinedOutput()
		word, last, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
		told, known := map[string]verdict{"done": toldDone, "refused": toldRefused, "unknown": toldUnknown}[word]
		if !known {
			w.t.Errorf("the Python client: %v: %s", err, out)
		}
		return last, told
	}
}

// writers returns each kind of writer, directly and through each balancer.
func (w *witness) writers() map[string]datasetWriter {
	all := map[string]datasetWriter{
		"plain": plainWriter(w.root), "command": w.commandWriter, "python": w.pythonWriter(),
		"go": goWriter(w.t, api.Config{URLs: w.urls(), Token: w.root.token}),
	}
	for name, c := range w.balancers {
		all["go-"+name] = goWriter(w.t, api.Config{URLs: []string{c.base}, Token: c.token, Transport: c.http.Transport})
		for i := range 4 { // so that each node has a write in hand
			all[fmt.Sprint(name, i)] = plainWriter(c)
		}
	}
	return all
}

// Two of three nodes die under writes. When they are back, no write that was reported as refused has taken effect.
func TestRefusedWritesNeverTakeEffect(t *testing.T) {
	onlyLong(t)
	t.Parallel()
	for name, victims := range map[string][]int{"both followers": {1, 2}, "the leader and a follower": {0, 1}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCluster(t, 3)
			c.start()
			w := &witness{lan: &lan{cluster: c, root: login(t, c.nodes[0])}}
			c.waitVoters(w.root, 3)
			c.lead(w.root, c.nodes[0])
			w.root.prepare(t, "w", "SITE")
			w.startBalancers()
			told := w.writeUntilRefused(func() {
				for _, i := range victims { // at the same moment, so that the cluster cannot settle the writes in between
					require.NoError(t, c.nodes[i].cmd.Pause())
				}
				for _, i := range victims {
					c.nodes[i].kill()
				}
			})
			for _, i := range victims {
				c.nodes[i].start()
			}
			c.waitReady(c.nodes...)
			stored := map[string]bool{}
			decode(t, w.root.must(t, http.MethodGet, "/dids/w/dids/search?consistency=linearizable", nil, 200), func(name string) { stored[name] = true })
			counts, late := map[verdict]int{}, 0
			for name, v := range told {
				counts[v]++
				switch {
				case v != toldUnknown:
					require.Equal(t, v == toldDone, stored[name], name)
				case stored[name]:
					late++
				}
			}
			t.Logf("%d done, %d refused, %d unknown, of which %d took effect", counts[toldDone], counts[toldRefused], counts[toldUnknown], late)
		})
	}
}

// writeUntilRefused calls fault once every writer has succeeded, and returns when each has been refused.
func (w *witness) writeUntilRefused(fault func()) map[string]verdict {
	ctx, cancel := context.WithTimeout(w.t.Context(), 2*patience)
	var writing sync.WaitGroup
	defer writing.Wait()
	defer cancel()
	var mu sync.Mutex
	var begun atomic.Int32
	var faulty atomic.Bool
	told, writers := map[string]verdict{}, w.writers()
	for kind, write := range writers {
		writing.Go(func() {
			begin := sync.OnceFunc(func() { begun.Add(1) })
			for i := 0; ctx.Err() == nil; i++ {
				name, v := write(ctx, fmt.Sprint(kind, "-", i))
				mu.Lock()
				told[name] = v
				mu.Unlock()
				if v == toldDone {
					begin()
				} else if v == toldRefused && faulty.Load() {
					return
				}
				time.Sleep(5 * time.Millisecond)
			}
			w.t.Errorf("%s is never refused", kind)
		})
	}
	require.Eventually(w.t, func() bool { return int(begun.Load()) == len(writers) }, patience, 10*time.Millisecond)
	fault()
	faulty.Store(true)
	writing.Wait()
	return told
}
