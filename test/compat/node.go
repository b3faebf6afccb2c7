package compat

import (
	"context"
	"errors"
	"slices"
	"syscall"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// Root's identity in all recorded clusters.
const (
	rootUser     = testnode.User
	rootPassword = testnode.Password
)

// keep has the nodes keep what would end with time, so that folders can be opened years later.
var keep = []string{"--token-lifetime", "876000h", "--idempotency-window", "876000h", "--changes-max-age", "876000h"}

// Cluster is a set of processes of one program, each with its folder n1, n2, ... in Dir.
type Cluster struct {
	Dir   string
	URLs  []string
	nodes *testnode.Cluster
}

// Start starts n nodes with the folders in dir, at new addresses and with more flags, and waits until all are ready.
func Start(ctx context.Context, program, dir string, n int, flags ...string) (*Cluster, error) {
	return startWith(ctx, program, nil, dir, n, flags...)
}

// startWith is Start with more environment variables, each as NAME=value.
func startWith(ctx context.Context, program string, variables []string, dir string, n int, flags ...string) (*Cluster, error) {
	nodes, err := testnode.NewCluster(program, dir, n, slices.Concat(flags, keep)...)
	if err != nil {
		return nil, err
	}
	for _, m := range nodes.Members {
		m.Env = variables
	}
	if err := nodes.Start(ctx); err != nil {
		return nil, errors.Join(err, nodes.Close())
	}
	return &Cluster{Dir: dir, URLs: nodes.URLs(), nodes: nodes}, nil
}

// stop stops all nodes in order. They keep their addresses for the next start.
func (c *Cluster) stop() (err error) {
	for _, m := range c.nodes.Members {
		err = errors.Join(err, m.Stop(syscall.SIGTERM))
	}
	return err
}

// Kill ends all nodes as kill -9 does, all at once, and waits until they are gone.
func (c *Cluster) Kill() { _ = c.nodes.Close() }
