package compat

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/ports"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
)

// Root's identity in all recorded clusters.
const (
	rootUser     = "ddmlab"
	rootPassword = "long secret"
)

// keep has the nodes keep what would end with time, so that folders can be opened years later.
var keep = []string{"--token-lifetime", "876000h", "--idempotency-window", "876000h", "--changes-max-age", "876000h"}

// Cluster is a set of processes of one program, each with its folder n1, n2, ... in Dir.
type Cluster struct {
	Dir   string
	URLs  []string
	nodes []*testnode.Process
	ports []*ports.Reservation
}

// Start starts n nodes with the folders in dir, at new addresses and with more flags, and waits until all are ready.
func Start(ctx context.Context, program, dir string, n int, flags ...string) (*Cluster, error) {
	return startWith(ctx, program, nil, dir, n, flags...)
}

// startWith is Start with more environment variables, each as NAME=value.
func startWith(ctx context.Context, program string, variables []string, dir string, n int, flags ...string) (*Cluster, error) {
	c := &Cluster{Dir: dir}
	addresses := make([]string, 2*n)
	for i := range addresses {
		port, err := ports.Reserve()
		if err != nil {
			c.Kill()
			return nil, err
		}
		c.ports, addresses[i] = append(c.ports, port), port.Address
	}
	join, listen := addresses[:n], addresses[n:]
	for i := range n {
		name := "n" + strconv.Itoa(i+1)
		node := testnode.Node{Name: name, Dir: filepath.Join(dir, name), HTTP: listen[i], Cluster: join[i], Join: join}
		cmd := exec.Command(program, slices.Concat(node.Args("--root-user", rootUser), flags, keep)...)
		cmd.Env = append(environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_PASSWORD="+rootPassword), variables...)
		p, err := testnode.Start(cmd, node.Dir+".log")
		if err != nil {
			c.Kill()
			return nil, err
		}
		c.nodes, c.URLs = append(c.nodes, p), append(c.URLs, "http://"+node.HTTP)
	}
	for i, p := range c.nodes {
		if err := p.AwaitReady(ctx, c.URLs[i]); err != nil {
			c.Kill()
			return nil, err
		}
	}
	return c, nil
}

// Kill ends all nodes as kill -9 does, all at once, and waits until they are gone.
func (c *Cluster) Kill() {
	for _, p := range c.nodes {
		_ = p.Process.Kill()
	}
	for _, p := range c.nodes {
		<-p.Exited
	}
	for _, port := range c.ports {
		_ = port.Release()
	}
	c.nodes, c.ports = nil, nil
}
