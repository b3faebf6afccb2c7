package system

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	api "github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testbalancer"
	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// witness writes at a healthy leader, and checks the answers of all kinds of clients against the acknowledged writes.
// The first node of its cluster is the one in trouble, and clients with several URLs try it first.
type witness struct {
	*lan
	troubled, leading *process
	// files is the number of acknowledged files in the dataset w:all, and rule the id of the last one's rule.
	files int
	rule  string
	// refused and leaderless count the plain requests that the troubled node has refused, because it lags or has no leader.
	refused, leaderless int
	// balancers has a client for each of the manual's load balancers.
	balancers map[string]*client
}

// newWitness starts the cluster.
func newWitness(l *lan) *witness {
	l.t.Helper()
	l.begin()
	w := &witness{lan: l, troubled: l.nodes[0], leading: l.nodes[1]}
	l.root = l.root.at(w.leading)
	l.lead(l.root, w.leading)
	l.root.prepare(l.t, "w", "SITE")
	l.root.must(l.t, http.MethodPost, "/accountlimits/local/root/SITE", map[string]int{"bytes": -1}, 201)
	l.root.must(l.t, http.MethodPost, "/dids/w/all", map[string]string{"type": "DATASET"}, 201)
	w.startBalancers()
	w.round()
	require.Zero(l.t, w.refused+w.leaderless, "on a healthy cluster")
	return w
}

func (w *witness) startBalancers() {
	var addresses []string
	for _, p := range w.nodes {
		addresses = append(addresses, p.http)
	}
	files := testcert.Loopback(w.t)
	w.balancers = map[string]*client{}
	for _, name := range testbalancer.Names {
		if _, err := exec.LookPath(name); err != nil {
			w.t.Logf("SKIP the reads through %s: it is not here (Debian: %[1]s)", name)
			continue
		}
		c := newClient(testbalancer.Start(w.t, name, testbalancer.Nodes{Addresses: addresses}, files, nil), w.root.token)
		c.http.Transport = &http.Transport{TLSClientConfig: &tls.Config{RootCAs: files.Pool(w.t)}}
		w.balancers[name] = c
	}
}

func (w *witness) newest() string { return "f" + strconv.Itoa(w.files) }

// write adds a file with a replica and a rule to the dataset.
func (w *witness) write() {
	w.files++
	named := []map[string]string{{"scope": "w", "name": w.newest()}}
	w.root.must(w.t, http.MethodPost, "/replicas", registration("SITE", "w", w.newest()), 201)
	w.root.must(w.t, http.MethodPost, "/dids/w/all/dids", map[string]any{"dids": named}, 201)
	var ids []string
	rule := map[string]any{"dids": named, "copies": 1, "rse_expression": "SITE", "account": "root"}
	require.NoError(w.t, json.Unmarshal(w.root.must(w.t, http.MethodPost, "/rules", rule, 201), &ids))
	w.rule = ids[0]
}

// round writes, and then reads with every kind of client, while a majority exists.
func (w *witness) round() {
	w.write()
	w.checkAtOnce()
	w.checkGoClient()
	for _, args := range [][]string{{"did", "files", "w:all"}, {"did", "show", "w:" + w.newest()}, {"dump", "--rse", "SITE", "-"}} {
		out, warnings, code := w.run(args...)
		require.Zero(w.t, code, "%v: %s", args, warnings)
		require.Contains(w.t, out, w.newest(), args)
		require.NotContains(w.t, warnings, "warning", args)
	}
	w.checkPython()
}

// roundsUntil runs rounds until the troubled node has shown its trouble, and then one more.
func (w *witness) roundsUntil(count *int) {
	for end := time.Now().Add(patience); *count == 0; w.round() {
		require.True(w.t, time.Now().Before(end), "the node shows no trouble")
	}
	w.round()
}

// plainRead is a request about the newest file, and a text that the right answer has.
type plainRead struct{ path, body, want string }

func (w *witness) plainReads() []plainRead {
	named := `{"dids": [{"scope": "w", "name": "` + w.newest() + `"}]}`
	return []plainRead{
		{"/dids/w/all/files", "", w.newest()},
		{"/dids/w/" + w.newest(), "", w.newest()},
		{"/replicas/w/" + w.newest(), "", "SITE"},
		{"/replicas/list", named, "SITE"},
		{"/replicas/exists", named, `"exists":true`},
		{"/rules/" + w.rule, "", w.rule},
	}
}

// checkRead sends a request once. A response that is no server error must be right. The status is 0 if no response came.
func (w *witness) checkRead(c *client, r plainRead) (status int, header http.Header, body []byte) {
	method := http.MethodGet
	if r.body != "" {
		method = http.MethodPost
	}
	request, err := http.NewRequestWithContext(w.t.Context(), method, c.base+r.path, strings.NewReader(r.body))
	assert.NoError(w.t, err)
	status, header, body, err = c.send(request)
	switch {
	case err != nil:
		return 0, nil, nil
	case status >= http.StatusInternalServerError:
	default:
		assert.Equal(w.t, http.StatusOK, status, "%s: %s", request.URL, body)
		assert.Contains(w.t, string(body), r.want, request.URL)
	}
	return status, header, body
}

// checkAtOnce begins the reads at the troubled node and through the balancers together, before a balancer has noticed the trouble.
func (w *witness) checkAtOnce() {
	var reading sync.WaitGroup
	defer reading.Wait()
	for name := range w.balancers {
		reading.Go(func() { w.checkBalancer(name) })
	}
	w.checkPlain()
}

// checkPlain sends single requests to the troubled node, whose only server error is a 503.
func (w *witness) checkPlain() {
	for _, r := range w.plainReads() {
		status, header, body := w.checkRead(w.root.at(w.troubled), r)
		if status >= http.StatusInternalServerError {
			require.Equal(w.t, http.StatusServiceUnavailable, status, "%s: %s", r.path, body)
			require.NotEmpty(w.t, header.Get("Retry-After"), r.path)
			if bytes.Contains(body, []byte("has not caught up with the leader")) {
				w.refused++
			}
			if bytes.Contains(body, []byte("no leader")) {
				w.leaderless++
			}
		}
	}
}

// checkBalancer sends each request through a balancer once per node. At least one of them must succeed.
func (w *witness) checkBalancer(name string) {
	for _, r := range w.plainReads() {
		var statuses []int
		for range w.nodes {
			status, _, _ := w.checkRead(w.balancers[name], r)
			statuses = append(statuses, status)
		}
		assert.Contains(w.t, statuses, http.StatusOK, "%s through %s", r.path, name)
	}
}

// requireDroppedByBalancers waits until each balancer sends no request to the troubled node.
func (w *witness) requireDroppedByBalancers() {
	for name, c := range w.balancers {
		require.Eventually(w.t, func() bool {
			for range 2 * len(w.nodes) { // the node would serve these reads, so no retry can hide that it is in use
				got, err := c.ask(w.t.Context(), http.MethodGet, "/scopes?consistency=local", "", nil)
				if err != nil || got.node == w.troubled.name {
					return false
				}
			}
			return true
		}, patience, 100*time.Millisecond, "%s keeps using the node", name)
	}
}

func (w *witness) urls() (all []string) {
	for _, p := range w.nodes {
		all = append(all, p.url())
	}
	return all
}

func (w *witness) checkGoClient() {
	c, err := api.New(api.Config{URLs: w.urls(), Token: w.root.token})
	require.NoError(w.t, err)
	defer c.Close()
	files, err := api.Collect(c.ListContent(w.t.Context(), api.DIDName{Scope: "w", Name: "all"}))
	require.NoError(w.t, err)
	require.Len(w.t, files, w.files)
	_, err = c.GetRule(w.t.Context(), w.rule)
	require.NoError(w.t, err)
}

// command returns a program that is to run with the URLs of all nodes, and root's login.
func (w *witness) command(program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(w.t.Context(), program, args...)
	cmd.Env = environ.Dapple("DAPPLE_URL="+strings.Join(w.urls(), ","), "DAPPLE_USER="+rootUser, "DAPPLE_PASSWORD="+rootPassword)
	return cmd
}

func (w *witness) dapple(args ...string) *exec.Cmd {
	binary, err := buildBinary()
	require.NoError(w.t, err)
	return w.command(binary, args...)
}

// run runs a command of dapple.
func (w *witness) run(args ...string) (stdout, stderr string, code int) {
	var out, warnings strings.Builder
	cmd := w.dapple(args...)
	cmd.Stdout, cmd.Stderr = &out, &warnings
	_ = cmd.Run() // the exit code says more
	return out.String(), warnings.String(), cmd.ProcessState.ExitCode()
}

// pythonCommand returns a command that runs a program with the Python client of this checkout.
func (w *witness) pythonCommand(interpreter, program string) *exec.Cmd {
	cmd := w.command(interpreter, "-c", "import dapple\n"+program)
	cmd.Dir = "../../python"
	return cmd
}

// checkPython lists the dataset with the Python client.
func (w *witness) checkPython() {
	out, err := w.pythonCommand(testrun.Python(w.t), `print(*dapple.Client().files("w", dataset="all"))`).CombinedOutput()
	require.NoError(w.t, err, "%s", out)
	require.Contains(w.t, string(out), w.newest())
}

// requireRecovery waits until the troubled node serves fresh reads, and checks that its log has each of the lines.
func (w *witness) requireRecovery(lines ...string) {
	w.waitReady(w.troubled)
	require.Eventually(w.t, func() bool {
		log, err := os.ReadFile(w.troubled.dir + ".log")
		return err == nil && !slices.ContainsFunc(lines, func(line string) bool { return !bytes.Contains(log, []byte(line)) })
	}, patience, 50*time.Millisecond, "the log lacks one of %q", lines)
	w.round()
}

// isolate cuts the troubled node off from the others, but not from the clients.
func (w *witness) isolate() {
	for _, p := range w.others(w.troubled) {
		w.deafen(w.troubled, p)
		w.deafen(p, w.troubled)
	}
}

// bulkLoad registers batches of 1,000 files as fast as one client can.
func bulkLoad(t *testing.T, root *client, batches int) {
	t.Helper()
	root.prepare(t, "bulk", "BULK")
	names := make([]string, 1000)
	for batch := range batches {
		for i := range names {
			names[i] = fmt.Sprintf("b%d-%d", batch, i)
		}
		root.must(t, http.MethodPost, "/replicas", registration("BULK", "bulk", names...), 201)
	}
}

// troubles are the situations in which a follower lacks acknowledged writes.
var troubles = map[string]func(*lan){
	"returns after an import": func(l *lan) {
		w := newWitness(l)
		w.troubled.terminate()
		bulkLoad(l.t, l.root, 150)
		w.write()
		w.troubled.extra = append(slices.Clone(w.troubled.extra), "--index-timeout", "100ms") // so that a small import is enough
		w.troubled.start()
		for end := time.Now().Add(patience); w.refused == 0; w.checkPlain() {
			require.True(l.t, time.Now().Before(end), "the node refuses no read")
		}
		w.checkAtOnce()
		w.round()
		w.requireRecovery("is refusing reads", "has stopped refusing reads")
	},
	"runs a tenth of the time": func(l *lan) {
		w := newWitness(l)
		ctx, stop := context.WithCancel(l.t.Context())
		var starving sync.WaitGroup
		defer starving.Wait()
		defer stop()
		starving.Go(func() {
			for ctx.Err() == nil {
				_ = w.troubled.cmd.Process.Signal(syscall.SIGSTOP)
				time.Sleep(450 * time.Millisecond)
				_ = w.troubled.cmd.Process.Signal(syscall.SIGCONT)
				time.Sleep(50 * time.Millisecond)
			}
		})
		bulkLoad(l.t, l.root, 100)
		w.round()
		w.round()
	},
	"its disk hangs": func(l *lan) {
		freeze, _ := l.nodes[0].freezable()
		w := newWitness(l)
		freeze()
		w.roundsUntil(&w.refused)
	},
	"the leader cannot reach it": func(l *lan) {
		w := newWitness(l)
		address, _, _ := strings.Cut(w.leading.cluster, ":")
		l.rule(w.troubled, "ip saddr "+address+" tcp dport 7080 drop")
		w.roundsUntil(&w.refused)
		out, _, _ := w.run("cluster", "status", "--url", w.troubled.url())
		require.Contains(l.t, out, "n1 is refusing reads")
		w.isolate()
		w.roundsUntil(&w.leaderless)
	},
	"is cut off": func(l *lan) {
		w := newWitness(l)
		feed := w.follow()
		w.isolate()
		w.roundsUntil(&w.leaderless)
		w.requireDroppedByBalancers()
		feed.await(w.newest())
		out, _, _ := w.run("cluster", "status", "--url", w.troubled.url())
		require.Contains(l.t, out, "writes have stopped at this node")
		require.Contains(l.t, out, "n1 is refusing reads")
		l.heal()
		w.requireRecovery("is refusing reads: it knows no leader", "has stopped refusing reads")
	},
	"is removed": func(l *lan) {
		w := newWitness(l)
		_, warnings, code := w.run("cluster", "remove", "n1", "--force")
		require.Zero(l.t, code, warnings)
		w.round()
		w.troubled.waitExit()
	},
	"has no majority": func(l *lan) {
		w := newWitness(l)
		feed := w.follow()
		for _, p := range w.others(w.troubled) {
			p.kill()
		}
		w.checkWithoutMajority()
		w.root.at(w.troubled).must(l.t, http.MethodGet, "/changes?consistency=local", nil, 200) // returns when the node ends the feed
		for _, p := range w.others(w.troubled) {
			p.start()
		}
		w.waitReady(w.nodes...)
		w.round()
		feed.await(w.newest())
	},
}

// checkWithoutMajority checks that reads fail, unless they ask for old data.
func (w *witness) checkWithoutMajority() {
	file := "/dids/w/" + w.newest()
	survivor := w.root.at(w.troubled)
	require.Contains(w.t, string(survivor.must(w.t, http.MethodGet, file, nil, 503)), "consistency=local")
	survivor.must(w.t, http.MethodGet, file+"?consistency=local", nil, 200)
	for name, c := range w.balancers {
		require.Eventually(w.t, func() bool {
			status, _, _ := w.checkRead(c, plainRead{file + "?consistency=local", "", w.newest()})
			return status == http.StatusOK
		}, patience, 100*time.Millisecond, name)
	}

	out, warnings, code := w.run("did", "show", "w:"+w.newest(), "--consistency", "local")
	require.Zero(w.t, code, warnings)
	require.Contains(w.t, out, w.newest())
	for _, args := range [][]string{
		{"did", "show", "w:" + w.newest()},
		{"rule", "wait", w.rule},
		{"trash", "empty", "--all", "--yes"},
		{"rse", "release", "SITE", "--all"},
		{"cluster", "check-upgrade"},
	} {
		_, warnings, code := w.run(args...)
		assert.Equal(w.t, 9, code, "%v: %s", args, warnings)
	}
}

// followedFeed is a running `dapple changes --follow`.
type followedFeed struct {
	t           *testing.T
	out, errors string // files
}

// follow starts to follow the change feed at the troubled node.
func (w *witness) follow() followedFeed {
	dir := w.t.TempDir()
	feed := followedFeed{w.t, filepath.Join(dir, "out"), filepath.Join(dir, "errors")}
	create := func(name string) *os.File {
		file, err := os.Create(name)
		require.NoError(w.t, err)
		w.t.Cleanup(func() { file.Close() })
		return file
	}
	cmd := w.dapple("changes", "--follow", "--since", "0", "--json")
	cmd.Stdout, cmd.Stderr = create(feed.out), create(feed.errors)
	require.NoError(w.t, cmd.Start())
	w.t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test's context kills it
	feed.await(w.newest())
	return feed
}

// await waits for an event of a file, and checks that the command has complained of nothing.
func (f followedFeed) await(name string) {
	require.Eventually(f.t, func() bool {
		out, err := os.ReadFile(f.out)
		return err == nil && bytes.Contains(out, []byte(strconv.Quote(name)))
	}, patience, 50*time.Millisecond, "the feed lacks %s", name)
	complaints, err := os.ReadFile(f.errors)
	require.NoError(f.t, err)
	require.Empty(f.t, string(complaints))
}

// Whatever keeps a follower from catching up, plain requests to it or through a balancer get no wrong 404, and
// clients with the URLs of all nodes get neither a wrong answer nor an error.
func TestTroubledNodeGivesNoWrongAnswer(t *testing.T) {
	t.Parallel()
	for name, stage := range troubles {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			stage(newHosts(t, 3, "--cluster-insecure"))
		})
	}
}

// Default reads at every ready node succeed, and are fresh, during a bulk load, a rolling restart,
// and a freeze and a kill of the leader.
func TestHealthyClusterRefusesNoRead(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 3)
	c.start()
	root := login(t, c.nodes[0])
	c.waitVoters(root, 3)
	var served atomic.Int64
	stops := map[*process]func(){}
	readAt := func(p *process) {
		ctx, cancel := context.WithCancel(t.Context())
		var reading sync.WaitGroup
		stops[p] = func() { cancel(); reading.Wait() }
		t.Cleanup(stops[p])
		for range 2 {
			reading.Go(func() {
				// A request fails only when the node has exited, or the reader is stopped.
				for reader := root.at(p); ; served.Add(1) {
					got, err := reader.ask(ctx, http.MethodGet, "/accounts/root", "", nil)
					if err != nil || !assert.Equal(t, "200 linearizable", fmt.Sprint(got.status, " ", got.header.Get("X-Dapple-Consistency")), "%s: %s", p.name, got.body) {
						return
					}
					time.Sleep(2 * time.Millisecond)
				}
			})
		}
	}
	awaitReads := func() {
		want := served.Load() + 200
		require.Eventually(t, func() bool { return served.Load() >= want || t.Failed() }, patience, 10*time.Millisecond)
	}
	for _, p := range c.nodes {
		readAt(p)
	}
	bulkLoad(t, root, 100)
	for _, p := range c.nodes {
		p.terminate()
		stops[p]()
		p.start()
		c.waitReady(p)
		readAt(p)
		awaitReads()
	}

	frozen := c.leader(root, c.nodes...)
	stops[frozen]()
	resume := frozen.pause()
	c.leader(root, c.others(frozen)...)
	awaitReads()
	resume()
	c.waitReady(frozen)
	readAt(frozen)

	leader := c.leader(root, c.nodes...)
	leader.kill()
	c.leader(root, c.others(leader)...)
	awaitReads()
	t.Logf("%d reads", served.Load())
}
