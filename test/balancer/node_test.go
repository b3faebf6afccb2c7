package balancer

import (
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testrun"
)

// patience bounds the wait for what must happen.
const patience = 2 * time.Minute

// program is a process that the test starts, and starts again.
type program struct {
	t    *testing.T
	args []string
	env  []string
	log  string
	cmd  *exec.Cmd
}

func (p *program) start() {
	p.t.Helper()
	log, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	require.NoError(p.t, err)
	defer log.Close() // the process has it
	p.cmd = exec.Command(p.args[0], p.args[1:]...)
	p.cmd.Env, p.cmd.Stdout, p.cmd.Stderr = p.env, log, log
	require.NoError(p.t, p.cmd.Start())
}

// end sends a signal and waits until the process is gone.
func (p *program) end(signal os.Signal) {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Process.Signal(signal)
	_ = p.cmd.Wait() // how it ends is not the question
	p.cmd = nil
}

// node is one `dapple serve`.
type node struct {
	program
	address string // of clients, host:port
}

// startNodes starts a cluster that trusts proxies on this host.
func startNodes(t *testing.T, n int) []*node {
	t.Helper()
	binary, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	nodes := launchNodes(t, binary, n)
	for _, n := range nodes {
		n.waitReady()
	}
	return nodes
}

// launchNodes is startNodes with further flags, and does not wait.
func launchNodes(t *testing.T, binary string, n int, flags ...string) []*node {
	t.Helper()
	dir := t.TempDir()
	var nodes []*node
	var join []string
	for range n {
		join = append(join, testcluster.FreeAddress(t))
	}
	for i, address := range join {
		name := "n" + strconv.Itoa(i+1)
		clients := testcluster.FreeAddress(t)
		nodes = append(nodes, &node{address: clients, program: program{
			t: t, log: filepath.Join(dir, name+".log"), env: environ.Dapple("DAPPLE_ROOT_PASSWORD=secret"),
			args: append([]string{
				binary, "serve", "--node-id", name, "--data-dir", filepath.Join(dir, name), "--http-addr", clients, "--cluster-addr", address,
				"--bootstrap-expect", strconv.Itoa(n), "--join", strings.Join(join, ","), "--root-user", "ddmlab", "--trusted-proxy", "127.0.0.1",
			}, flags...),
		}})
	}
	for _, n := range nodes {
		n.start()
		t.Cleanup(func() { n.end(syscall.SIGKILL) })
	}
	return nodes
}

func (n *node) waitReady() {
	n.t.Helper()
	require.Eventually(n.t, func() bool {
		answer, err := http.Get("http://" + n.address + "/readyz")
		if err != nil {
			return false
		}
		return answer.Body.Close() == nil && answer.StatusCode == http.StatusOK
	}, patience, 50*time.Millisecond, "the node does not get ready")
}
