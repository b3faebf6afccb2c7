package balancer

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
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
	cmd  *testnode.Process
}

func (p *program) start() {
	p.t.Helper()
	cmd := exec.Command(p.args[0], p.args[1:]...)
	cmd.Env = p.env
	var err error
	p.cmd, err = testnode.Start(cmd, p.log)
	require.NoError(p.t, err)
}

// end sends a signal and waits until the process is gone.
func (p *program) end(signal os.Signal) {
	if p.cmd == nil {
		return
	}
	_ = p.cmd.Stop(signal) // how it ends is not the question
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
		one := testnode.Node{Name: name, Dir: filepath.Join(dir, name), HTTP: testcluster.FreeAddress(t), Cluster: address, Join: join}
		args := one.Args("--bootstrap-expect", strconv.Itoa(len(join)), "--root-user", "ddmlab", "--trusted-proxy", "127.0.0.1")
		nodes = append(nodes, &node{address: one.HTTP, program: program{
			t: t, log: one.Dir + ".log", env: environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_PASSWORD=secret"), args: slices.Concat([]string{binary}, args, flags),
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
	ctx, cancel := context.WithTimeout(n.t.Context(), patience)
	defer cancel()
	require.NoError(n.t, n.cmd.AwaitReady(ctx, "http://"+n.address))
}
