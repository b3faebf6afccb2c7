package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/internal/testkit/environ"
	"github.com/dapple-catalogue/dapple/internal/testkit/ports"
	"github.com/dapple-catalogue/dapple/internal/testkit/testnode"
)

const (
	user     = "capacity"
	password = "capacity"
	// readyTime bounds the wait for a node; a node that has to catch up with a large catalogue gets all of it.
	readyTime = 30 * time.Minute
	readyPoll = 20 * time.Millisecond
	// patience bounds the wait for anything else that must happen. It is much longer than that takes, also on a busy machine.
	patience = 3 * time.Minute
)

// process is one `dapple serve` with its folder.
type process struct {
	name, dir, http, cluster string
	join                     []string
	release                  string // the program of an earlier release that it runs, if any
	fleet                    *fleet
	cmd                      *testnode.Process
	running                  bool         // it has been started, and end has not been called since
	releaseMemory            func() error // lifts its memory limit
}

// fleet are the nodes of a cluster.
type fleet struct {
	common
	nodes []*process
	web   *http.Client
	// reserved are the ports of the nodes. They are kept until the fleet stops, since a node may restart.
	reserved []*ports.Reservation
}

// startFleet starts a cluster and waits until all nodes are ready.
func startFleet(ctx context.Context, c common, count int) (*fleet, error) {
	f := &fleet{common: c, web: &http.Client{Timeout: time.Minute}}
	var join []string
	for range count {
		p, err := f.add()
		if err != nil {
			return nil, errors.Join(err, f.stop())
		}
		join = append(join, p.cluster)
	}
	for _, p := range f.nodes {
		p.join = join
		if err := p.start(); err != nil {
			return nil, errors.Join(err, f.stop())
		}
	}
	for _, p := range f.nodes {
		if _, err := p.awaitReady(ctx); err != nil {
			return nil, errors.Join(err, f.stop())
		}
	}
	return f, nil
}

// add makes a node that is not started yet.
func (f *fleet) add() (*process, error) {
	p := &process{name: fmt.Sprintf("n%d", len(f.nodes)+1), release: f.release, fleet: f}
	p.dir = filepath.Join(f.Dir, p.name)
	for _, address := range []*string{&p.http, &p.cluster} {
		reserved, err := ports.Reserve()
		if err != nil {
			return nil, err
		}
		f.reserved = append(f.reserved, reserved)
		*address = reserved.Address
	}
	f.nodes = append(f.nodes, p)
	return p, os.MkdirAll(f.Dir, 0o755)
}

// join starts a further node with an empty folder, and returns how long it took until that was ready.
func (f *fleet) join(ctx context.Context) (*process, time.Duration, error) {
	p, err := f.add()
	if err != nil {
		return nil, 0, err
	}
	p.join = f.nodes[0].join
	if err := errors.Join(os.RemoveAll(p.dir), p.start()); err != nil {
		return nil, 0, err
	}
	took, err := p.awaitReady(ctx)
	return p, took, err
}

func (f *fleet) urls() (urls []string) {
	for _, p := range f.nodes {
		urls = append(urls, p.url())
	}
	return urls
}

// stop stops all nodes that run and gives their ports back.
func (f *fleet) stop() error {
	errs := make([]error, len(f.nodes))
	var ending sync.WaitGroup
	for i, p := range f.nodes {
		if p.running {
			ending.Go(func() { errs[i] = p.end(syscall.SIGTERM) })
		}
	}
	ending.Wait()
	for _, r := range f.reserved {
		errs = append(errs, r.Release())
	}
	f.reserved = nil
	return errors.Join(errs...)
}

func (p *process) url() string { return "http://" + p.http }

func (p *process) logFile() string { return p.dir + ".log" }

func (p *process) start() error {
	args := testnode.Node{Name: p.name, Dir: p.dir, HTTP: p.http, Cluster: p.cluster, Join: p.join}.Args("--log-format", "json")
	program := p.release // it may not know the further arguments
	if program == "" {
		program, args = p.fleet.Binary, append(args, p.fleet.Serve...)
	}
	cmd := exec.Command(program, args...)
	cmd.Env = environ.Dapple(environ.SmallReserve, "DAPPLE_ROOT_USER="+user, "DAPPLE_ROOT_PASSWORD="+password)
	var err error
	if p.releaseMemory, err = limitMemory(cmd, p.fleet.Memory); err == nil {
		p.cmd, err = testnode.Start(cmd, p.logFile())
	}
	if err != nil {
		return errors.Join(err, p.releaseMemory())
	}
	p.running, p.cmd.Client = true, p.fleet.web
	return nil
}

// end sends a signal and waits for the end of the process. It is an error if that has ended by itself.
func (p *process) end(signal os.Signal) error {
	gone := p.cmd.Gone()
	err := errors.Join(p.cmd.Stop(signal), p.releaseMemory())
	p.running = false
	if gone != nil {
		return fmt.Errorf("%s has ended by itself: %w", p.name, gone)
	}
	// The release 2344e2c may fail to stop in order.
	if err != nil && signal != syscall.SIGKILL && slices.Contains(p.cmd.Args, p.fleet.Binary) {
		return fmt.Errorf("%s: %w; its log is %s", p.name, err, p.logFile())
	}
	return nil
}

// awaitReady waits until the node is ready, as `dapple health` asks it, and returns how long that took.
func (p *process) awaitReady(ctx context.Context) (time.Duration, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	err := p.cmd.AwaitReady(ctx, p.url())
	return time.Since(start), err
}

// get asks without a token. The caller closes the answer; anything but 200 is an error.
func (p *process) get(ctx context.Context, path string) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.url()+path, nil)
	if err != nil {
		return nil, err
	}
	answer, err := p.fleet.web.Do(r)
	if err != nil {
		return nil, err
	}
	if answer.StatusCode != http.StatusOK {
		return nil, errors.Join(fmt.Errorf("GET %s: %s", path, answer.Status), answer.Body.Close())
	}
	return answer.Body, nil
}
