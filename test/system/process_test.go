package system

import (
	"bufio"
	"context"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const (
	rootUser     = testnode.User
	rootPassword = testnode.Password
)

// patience bounds the wait for what must happen. It is much longer than that takes, also on a busy machine.
const patience = 2 * time.Minute

// binaryFolder is for the binary. TestMain removes it.
var binaryFolder string

// buildBinary builds the binary once for all tests of the package.
var buildBinary = sync.OnceValues(func() (string, error) { return testrun.Program(binaryFolder) })

func TestMain(m *testing.M) {
	testrun.AtOnce(6)
	testrun.DefaultCollector()
	var err error
	if binaryFolder, err = os.MkdirTemp("", "dapple-system-"); err != nil {
		panic(err)
	}
	code := m.Run()
	os.RemoveAll(binaryFolder)
	os.Exit(code)
}

// long reports whether the tests are to run at full size, as .ci/run wants.
func long() bool { return testrun.Long() }

// onlyLong skips a test that takes much time, unless the tests run at full size.
func onlyLong(t *testing.T) {
	t.Helper()
	if !long() {
		t.Skip("with DAPPLE_LONG alone")
	}
}

// process is one `dapple serve` with its folder; it can be killed, wiped and started again.
type process struct {
	t       *testing.T
	name    string
	dir     string
	http    string // host:port
	cluster string // host:port
	join    []string
	extra   []string
	program string // "" is the one under test
	listen  string // for other nodes; "" is cluster, where they reach it
	host    string // network namespace that it runs in; "" is the test's own
	umask   string // of the process; "" is the test's own
	hosts   string // file that the process sees as /etc/hosts; "" is the real one
	nice    string // adjustment of its niceness; "" is none. Only root can lower it, and others get the default.
	cmd     *testnode.Process
	exited  chan struct{}
}

// cluster is a set of processes that know each other.
type cluster struct {
	t     *testing.T
	nodes []*process
}

// newCluster makes n processes and starts none.
func newCluster(t *testing.T, n int, extra ...string) *cluster {
	t.Helper()
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	return newClusterEvenIfShort(t, n, extra...)
}

// newClusterEvenIfShort is newCluster for the failover that make test includes.
func newClusterEvenIfShort(t *testing.T, n int, extra ...string) *cluster {
	t.Helper()
	nodes, err := testnode.NewCluster("", t.TempDir(), n) // each process chooses its program and flags when it starts
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, nodes.Close()) })
	c := &cluster{t: t}
	for _, m := range nodes.Members {
		p := &process{t: t, name: m.Name, dir: m.Dir, http: m.HTTP, cluster: m.Cluster, join: m.Join, extra: extra}
		c.nodes = append(c.nodes, p)
		t.Cleanup(func() {
			if p.exited == nil && t.Failed() { // kill shows only the log of a node that still runs
				p.tail()
			}
			p.kill()
		})
	}
	return c
}

func (p *process) url() string { return "http://" + p.http }

func (p *process) start() {
	p.t.Helper()
	m := testnode.Member{
		Node:    testnode.Node{Name: p.name, Dir: p.dir, HTTP: p.http, Cluster: p.cluster, Listen: p.listen, Join: p.join},
		Program: p.program, Flags: append([]string{"--bootstrap-expect", strconv.Itoa(len(p.join))}, p.extra...),
		Env: []string{environ.OpenCluster}, // a key or certificates override it
	}
	if p.program == "" {
		var err error
		m.Program, err = buildBinary()
		require.NoError(p.t, err)
		// The nodes stop at once, and hold no space on the machine's disk. Earlier programs do not know these flags.
		for _, flag := range []string{"--stop-delay", "--min-free-disk"} {
			if !slices.Contains(m.Flags, flag) {
				m.Flags = append(m.Flags, flag, "0")
			}
		}
	}
	switch {
	case p.host != "":
		m.Wrapper = []string{"ip", "netns", "exec", p.host}
		m.Env = append(m.Env, environ.PlainHTTP)
	case p.hosts != "":
		m.Wrapper = []string{"unshare", "-m", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, p.hosts}
	case p.umask != "":
		m.Wrapper = []string{"sh", "-c", `umask "$0"; exec "$@"`, p.umask}
	case p.nice != "":
		m.Wrapper = []string{"nice", "-n", p.nice}
	}
	require.NoError(p.t, m.Start())
	p.cmd, p.exited = m.Running, m.Running.Exited
}

// kill ends the process as kill -9 does and waits until it is gone.
func (p *process) kill() {
	p.signal(syscall.SIGKILL)
}

// terminate asks the process to stop and waits until it is gone.
func (p *process) terminate() { p.signal(syscall.SIGTERM) }

func (p *process) signal(s syscall.Signal) {
	if p.exited == nil {
		return
	}
	_ = p.cmd.Stop(s) // tests that care look at its exit code
	p.exited = nil
	if p.t.Failed() {
		p.tail()
	}
}

// tail shows the end of the log of a failed test.
func (p *process) tail() { p.t.Logf("%s:\n%s", p.name, testnode.Tail(p.dir+".log")) }

func (p *process) wipe() {
	p.t.Helper()
	require.Nil(p.t, p.exited, "only a stopped node is wiped")
	require.NoError(p.t, os.RemoveAll(p.dir))
}

func (c *cluster) start() {
	c.t.Helper()
	for _, p := range c.nodes {
		p.start()
	}
	c.waitReady(c.nodes...)
}

// waitReady waits until the nodes say that they are ready.
func (c *cluster) waitReady(nodes ...*process) {
	c.t.Helper()
	for _, p := range nodes {
		require.EventuallyWithT(c.t, func(t *assert.CollectT) {
			assert.NoError(t, p.checkReady())
		}, patience, 50*time.Millisecond, "%s is not ready", p.name)
	}
}

// metric returns the value of a metric without labels.
func (p *process) metric(name string) float64 {
	p.t.Helper()
	response, err := http.Get(p.url() + "/metrics")
	require.NoError(p.t, err)
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if text, found := strings.CutPrefix(lines.Text(), name+" "); found {
			value, err := strconv.ParseFloat(text, 64)
			require.NoError(p.t, err)
			return value
		}
	}
	p.t.Fatalf("%s has no metric %s", p.name, name)
	return 0
}

// awaitSnapshot waits until the node has installed a snapshot. A node can be ready before it learns that it needs one.
func (p *process) awaitSnapshot() {
	p.t.Helper()
	require.Eventually(p.t, func() bool { return p.metric("dapple_fsm_snapshots_installed_total") > 0 },
		patience, 50*time.Millisecond, "%s has installed no snapshot", p.name)
}

func (p *process) ready() bool { return p.checkReady() == nil }

func (p *process) checkReady() error {
	return testnode.CheckReady(context.Background(), http.DefaultClient, p.url())
}
