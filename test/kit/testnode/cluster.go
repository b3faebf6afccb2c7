package testnode

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/ports"
)

// User and Password log in as root. The recorded data folders of the releases have them too.
const (
	User     = "ddmlab"
	Password = "long secret"
)

// Member is a node that can be stopped, and started again. Changes to its fields apply from the next start.
type Member struct {
	Node
	// Program is the path of dapple. Flags follow the node's own arguments.
	Program string
	Flags   []string
	// Env has further environment variables, each as NAME=value.
	Env []string
	// Wrapper is a command that runs the program, such as "ip netns exec NAME".
	Wrapper []string
	// Running is the process of the latest start, or nil before the first.
	Running *Process

	web *http.Client // nil without HTTPS
}

// ServeHTTPS gives the node a certificate for clients. web must trust that certificate.
func (m *Member) ServeHTTPS(cert, key string, web *http.Client) {
	m.HTTPS, m.web = true, web
	m.Flags = append(m.Flags, "--http-tls-cert", cert, "--http-tls-key", key)
}

// Log returns the path of the file with the output of all starts.
func (m *Member) Log() string { return m.Dir + ".log" }

// Start starts the node, and does not wait for it.
func (m *Member) Start() error {
	line := slices.Concat(m.Wrapper, []string{m.Program}, m.Args(m.Flags...))
	cmd := exec.Command(line[0], line[1:]...)
	cmd.Env = append(environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_USER="+User, "DAPPLE_ROOT_PASSWORD="+Password), m.Env...)
	started, err := Start(cmd, m.Log())
	if err != nil {
		return err
	}

	started.Client = cmp.Or(m.web, started.Client)
	m.Running = started
	return nil
}

// Stop sends a signal and waits for the exit, as Process.Stop does. A node that was never started is stopped already.
func (m *Member) Stop(signal os.Signal) error {
	if m.Running == nil {
		return nil
	}
	return m.Running.Stop(signal)
}

// AwaitReady waits until the node is ready. It fails if the process exits or ctx ends first.
func (m *Member) AwaitReady(ctx context.Context) error { return m.Running.AwaitReady(ctx, m.URL()) }

// Cluster is a set of nodes on the loopback interface, named n1, n2 and so on.
type Cluster struct {
	Members []*Member

	program, dir string
	flags        []string
	reserved     []*ports.Reservation // kept until Close, because a node may restart
}

// NewCluster returns size nodes that know each other, with their folders in dir. It starts none. Call Close at the end.
func NewCluster(program, dir string, size int, flags ...string) (*Cluster, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	c := &Cluster{program: program, dir: dir, flags: flags}
	var join []string
	for range size {
		m, err := c.Add()
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		join = append(join, m.Cluster)
	}
	for _, m := range c.Members {
		m.Join = join
	}
	return c, nil
}

// Add returns a further node, which joins the first ones when it is started.
func (c *Cluster) Add() (*Member, error) {
	name := fmt.Sprint("n", len(c.Members)+1)
	m := &Member{Node: Node{Name: name, Dir: filepath.Join(c.dir, name)}, Program: c.program, Flags: slices.Clone(c.flags)}
	for _, address := range []*string{&m.HTTP, &m.Cluster} {
		port, err := ports.Reserve()
		if err != nil {
			return nil, err
		}
		c.reserved, *address = append(c.reserved, port), port.Address
	}
	if len(c.Members) > 0 {
		m.Join = c.Members[0].Join
	}
	c.Members = append(c.Members, m)
	return m, nil
}

// Start starts the nodes that do not run, and waits until all are ready.
func (c *Cluster) Start(ctx context.Context) error {
	for _, m := range c.Members {
		if m.Running != nil && m.Running.Gone() == nil {
			continue
		}
		if err := m.Start(); err != nil {
			return err
		}
	}
	for _, m := range c.Members {
		if err := m.AwaitReady(ctx); err != nil {
			return err
		}
	}
	return nil
}

// URLs returns the addresses for clients, in the order of Members.
func (c *Cluster) URLs() (urls []string) {
	for _, m := range c.Members {
		urls = append(urls, m.URL())
	}
	return urls
}

// Kill ends all nodes at once, as kill -9 does, and waits until they are gone.
func (c *Cluster) Kill() {
	var ending sync.WaitGroup
	for _, m := range c.Members {
		ending.Go(func() { _ = m.Stop(os.Kill) })
	}
	ending.Wait()
}

// Close kills the nodes, and gives their ports back.
func (c *Cluster) Close() (err error) {
	c.Kill()
	for _, port := range c.reserved {
		err = errors.Join(err, port.Release())
	}
	c.reserved = nil
	return err
}

// CloseAfter closes the cluster when a test ends. If the test has failed, it prints the end of each node's log.
func (c *Cluster) CloseAfter(t testing.TB) {
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}

		if t.Failed() {
			for _, m := range c.Members {
				t.Logf("%s:\n%s", m.Name, Tail(m.Log()))
			}
		}
	})
}
