package system

import (
	"bufio"
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

var moveLimit = flag.Duration("move-limit", patience, "how soon clients must leave a node that their balancer has dropped; 10s on an idle machine")

// service works like a Kubernetes service: it sends each new connection to a ready node, and never moves one.
type service struct {
	url string
	// dropped is the time at which the first node failed its probe. Until then, that node gets all connections.
	dropped atomic.Pointer[time.Time]
}

func startService(t *testing.T, first, other *process) *service {
	listener, err := net.Listen("tcp", testcluster.FreeAddress(t))
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	s := &service{url: "http://" + listener.Addr().String()}
	go func() {
		for near, err := listener.Accept(); err == nil; near, err = listener.Accept() {
			target := first
			if s.dropped.Load() != nil {
				target = other
			}
			far, err := net.Dial("tcp", target.http)
			if err != nil {
				_ = near.Close()
				continue
			}
			go passLater(near, far, 0)
			go passLater(far, near, 0)
		}
	}()
	return s
}

// awaitDrop probes a node until it is not ready.
func (s *service) awaitDrop(t *testing.T, p *process) {
	require.Eventually(t, func() bool { return !p.ready() }, patience, 200*time.Millisecond, "%s stays ready", p.name)
	s.dropped.Store(new(time.Now()))
}

// stayer is a client that has its connections at the troubled node.
type stayer struct {
	name string
	// moved reports whether a healthy node has served the client.
	moved func() bool
}

// stayAtWork starts a client that repeats a request on one connection, without cookies or retries.
func (w *witness) stayAtWork(s *service, name, method string, path func(i int) string, body string) stayer {
	c := newClient(s.url, w.root.token)
	var troubled, healthy atomic.Bool
	var working sync.WaitGroup
	working.Go(func() {
		for i := 0; w.t.Context().Err() == nil && !healthy.Load(); i++ {
			request, err := http.NewRequestWithContext(w.t.Context(), method, c.base+path(i), strings.NewReader(body))
			if err != nil {
				return
			}
			if status, header, _, err := c.send(request); err == nil && status < http.StatusMultipleChoices {
				troubled.Store(troubled.Load() || header.Get("X-Dapple-Node") == w.troubled.name)
				healthy.Store(header.Get("X-Dapple-Node") != w.troubled.name)
			}
			time.Sleep(100 * time.Millisecond)
		}
	})
	w.t.Cleanup(working.Wait)
	require.Eventually(w.t, troubled.Load, patience, 10*time.Millisecond, name)
	return stayer{name, healthy.Load}
}

// startAt starts a program with the service's URL. It returns a function that reports whether the output has a text.
func (w *witness) startAt(s *service, cmd *exec.Cmd) (said func(text string) bool) {
	cmd.Env = append(cmd.Env, "DAPPLE_URL="+s.url)
	log := filepath.Join(w.t.TempDir(), "log")
	p, err := testnode.Start(cmd, log)
	require.NoError(w.t, err)
	w.t.Cleanup(func() {
		_ = p.Stop(os.Kill)
		if w.t.Failed() {
			w.t.Logf("%v:\n%s", cmd.Args, testnode.Tail(log))
		}
	})
	return func(text string) bool {
		out, err := os.ReadFile(log)
		return err == nil && strings.Contains(string(out), text)
	}
}

// lateDataset is written after the fault has begun, so only a healthy node has it.
const lateDataset = "late"

func (w *witness) startFeedReader(s *service) stayer {
	said := w.startAt(s, w.dapple("changes", "--follow", "--since", "0", "--json"))
	require.Eventually(w.t, func() bool { return said(`"all"`) }, patience, 50*time.Millisecond, "the feed does not begin")
	return stayer{"changes --follow", func() bool { return said(`"` + lateDataset + `"`) }}
}

// startMover starts a mover, and waits for its first copy. Its second copy is that of the rule that addRule adds.
func (w *witness) startMover(s *service) (mover stayer, addRule func()) {
	dir := w.t.TempDir()
	run := func(args ...string) {
		_, warnings, code := w.run(append(args, "--url", w.leading.url())...)
		require.Zero(w.t, code, "%v: %s", args, warnings)
	}
	hasCopy := func(rse string) func() bool {
		return func() bool {
			_, body, _ := w.root.do(w.t.Context(), http.MethodGet, "/replicas/lab/first", nil)
			return strings.Contains(string(body), `"`+rse+`"`)
		}
	}
	require.NoError(w.t, os.Mkdir(dir+"/data", 0o700))
	require.NoError(w.t, os.WriteFile(dir+"/data/first", []byte("first"), 0o600))
	run("add", dir+"/data", "lab:all")
	run("rse", "add", "EARLY", dir+"/early")
	run("rse", "add", "LATE", dir+"/late")
	run("rule", "add", "lab:all", "1", "EARLY")
	w.startAt(s, w.dapple("mover", "--folder", dir))
	require.Eventually(w.t, hasCopy("EARLY"), patience, 50*time.Millisecond, "the mover makes no copy")
	return stayer{"mover", hasCopy("LATE")}, func() { run("rule", "add", "lab:all", "1", "LATE") }
}

// newQuietWitness is newWitness without load balancers.
func newQuietWitness(t *testing.T) *witness {
	l := newLAN(t, 3, "--heartbeat-timeout", "2s") // a busy machine must not cause an election
	w := &witness{lan: l, troubled: l.nodes[0], leading: l.nodes[1]}
	l.root = l.root.at(w.leading)
	l.lead(l.root, w.leading)
	l.root.prepare(t, "w", "SITE")
	l.root.must(t, http.MethodPost, "/dids/w/all", map[string]string{"type": "DATASET"}, 201)
	return w
}

// slowDown limits the log that a node receives, and writes more than it can receive in two minutes. Heartbeats still pass.
func (l *lan) slowDown(p *process, root *client) {
	l.rule(p, "tcp dport 7080 meta length > 1000 limit rate over 4 kbytes/second drop")
	root.prepare(l.t, "bulk", "BULK")
	names := make([]string, 1000)
	for range 12 {
		for i := range names {
			names[i] = rand.Text() + rand.Text() + rand.Text() // so that the log cannot be compressed
		}
		root.must(l.t, http.MethodPost, "/replicas", registration("BULK", "bulk", names...), 201)
	}
}

// requireMoves waits until the service has dropped the troubled node, and then until each client has left it.
func (w *witness) requireMoves(s *service, clients ...stayer) {
	w.root.must(w.t, http.MethodPost, "/dids/w/"+lateDataset, map[string]string{"type": "DATASET"}, 201)
	s.awaitDrop(w.t, w.troubled)
	ctx, cancel := context.WithTimeout(w.t.Context(), *moveLimit)
	defer cancel()
	var waiting sync.WaitGroup
	for _, c := range clients {
		waiting.Go(func() {
			for ; !c.moved(); time.Sleep(50 * time.Millisecond) {
				if ctx.Err() != nil {
					w.t.Errorf("%s stays at the dropped node", c.name)
					return
				}
			}
			w.t.Logf("%s: a healthy node serves it %s after the drop", c.name, time.Since(*s.dropped.Load()).Round(100*time.Millisecond))
		})
	}
	waiting.Wait()
	require.EqualValues(w.t, 1, w.troubled.metric("dapple_read_catch_up_failing"))
	require.Zero(w.t, w.leading.metric("dapple_read_catch_up_failing"))
}

// Behind a balancer of connections, every kind of client leaves a node that is cut off or too slow.
func TestClientsLeaveATroubledNode(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*witness){
		"cut off": (*witness).isolate,
		"slow":    func(w *witness) { w.slowDown(w.troubled, w.root) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newQuietWitness(t)
			s := startService(t, w.troubled, w.nodes[2])
			mover, addRule := w.startMover(s)
			clients := []stayer{
				mover, w.startFeedReader(s),
				w.stayAtWork(s, "reader", http.MethodGet, func(int) string { return "/dids/w/all/files" }, ""),
				w.stayAtWork(s, "writer", http.MethodPost, func(i int) string { return fmt.Sprint("/dids/w/d", i) }, `{"type": "DATASET"}`),
			}
			fault(w)
			addRule()
			w.requireMoves(s, clients...)
		})
	}
}

func TestRucioLeavesACutOffNode(t *testing.T) {
	source := os.Getenv("RUCIO_SOURCE")
	if source == "" {
		t.Skip("RUCIO_SOURCE names no tree of Rucio's source; use scripts/check-rucio others")
	}
	t.Parallel()
	w := newQuietWitness(t)
	s := startService(t, w.troubled, w.nodes[2])
	var clients []stayer
	for _, work := range []string{"reads", "writes"} {
		cmd := w.command("/usr/bin/python3", "testdata/rucio_client.py", work, t.TempDir())
		cmd.Env = append(cmd.Env, "PYTHONDONTWRITEBYTECODE=1", "PYTHONPATH="+filepath.Join(source, "lib")+":"+os.Getenv("PYTHONPATH"))
		said := w.startAt(s, cmd)
		require.Eventually(t, func() bool { return said("served by n1") }, patience, 50*time.Millisecond)
		clients = append(clients, stayer{"Rucio's client that " + work, func() bool { return said("served by n3") }})
	}
	w.isolate()
	w.requireMoves(s, clients...)
}

// An election passes the test of a default read, so the other nodes keep their connections.
func TestFailoverClosesNoConnection(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3, "--index-timeout", patience.String()) // an election on a busy machine can take long
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	leader := c.leader(root, c.nodes...)
	follower := c.others(leader)[0]
	require.Eventually(t, func() bool { return follower.metric("dapple_read_catch_up_failing") == 0 }, patience, 10*time.Millisecond)
	conn, err := net.Dial("tcp", follower.http)
	require.NoError(t, err)
	defer conn.Close()
	leader.kill()
	responses := bufio.NewReader(conn)
	for range 60 {
		_, err = fmt.Fprint(conn, "GET /ping HTTP/1.1\r\nHost: node\r\n\r\n")
		require.NoError(t, err)
		response, err := http.ReadResponse(responses, nil)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.False(t, response.Close)
		time.Sleep(50 * time.Millisecond)
	}
	c.leader(root, c.others(leader)...)
}
