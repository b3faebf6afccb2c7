package system

import (
	"bufio"
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

const (
	rootUser     = "ddmlab"
	rootPassword = "long secret"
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
	c := &cluster{t: t}
	dir := t.TempDir()
	var join []string
	for i := range n {
		p := &process{
			t: t, name: "n" + strconv.Itoa(i+1), http: testcluster.FreeAddress(t), cluster: testcluster.FreeAddress(t), extra: extra,
		}
		p.dir = filepath.Join(dir, p.name)
		join = append(join, p.cluster)
		c.nodes = append(c.nodes, p)
	}
	for _, p := range c.nodes {
		p.join = join
		t.Cleanup(p.kill)
	}
	return c
}

func (p *process) url() string { return "http://" + p.http }

func (p *process) start() {
	p.t.Helper()
	binary, err := p.program, error(nil)
	if binary == "" {
		binary, err = buildBinary()
	}
	require.NoError(p.t, err)
	node := testnode.Node{Name: p.name, Dir: p.dir, HTTP: p.http, Cluster: p.cluster, Listen: p.listen, Join: p.join}
	args := append(node.Args("--bootstrap-expect", strconv.Itoa(len(p.join)), "--root-user", rootUser), p.extra...)
	if p.program == "" && !slices.Contains(args, "--stop-delay") { // earlier programs do not know it
		args = append(args, "--stop-delay", "0")
	}
	if p.program == "" && !slices.Contains(args, "--min-free-disk") { // the nodes hold no space on the machine's disk
		args = append(args, "--min-free-disk", "0")
	}
	cmd := exec.Command(binary, args...)
	if p.umask != "" {
		cmd = exec.Command("sh", append([]string{"-c", `umask "$0"; exec "$@"`, p.umask, binary}, args...)...)
	}
	if p.hosts != "" {
		cmd = exec.Command("unshare", append([]string{"-m", "sh", "-c", `mount --bind "$0" /etc/hosts && exec "$@"`, p.hosts, binary}, args...)...)
	}
	if p.host != "" {
		cmd = exec.Command("ip", append([]string{"netns", "exec", p.host, binary}, args...)...)
	}
	cmd.Env = environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_PASSWORD="+rootPassword)
	p.cmd, err = testnode.Start(cmd, p.dir+".log")
	require.NoError(p.t, err)
	p.exited = p.cmd.Exited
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
		require.Eventually(c.t, func() bool { return p.ready() }, patience, 50*time.Millisecond, "%s is not ready", p.name)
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

func (p *process) ready() bool {
	return testnode.Ready(context.Background(), http.DefaultClient, p.url())
}
