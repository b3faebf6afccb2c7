package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

const (
	user     = testnode.User
	password = testnode.Password
	// readyTime bounds the wait for a node; a node that has to catch up with a large catalogue gets all of it.
	readyTime = 30 * time.Minute
	readyPoll = 20 * time.Millisecond
	// patience bounds the wait for anything else that must happen. It is much longer than that takes, also on a busy machine.
	patience = 3 * time.Minute
)

// process is one `dapple serve` with its folder.
type process struct {
	*testnode.Member
	release       string // the program of an earlier release that it runs, if any
	fleet         *fleet
	running       bool         // it has been started, and end has not been called since
	releaseMemory func() error // lifts its memory limit
}

// fleet are the nodes of a cluster.
type fleet struct {
	common
	cluster *testnode.Cluster
	nodes   []*process
	web     *http.Client
}

// startFleet starts a cluster and waits until all nodes are ready.
func startFleet(ctx context.Context, c common, count int) (*fleet, error) {
	cluster, err := testnode.NewCluster(c.Binary, c.Dir, count)
	if err != nil {
		return nil, err
	}
	f := &fleet{common: c, cluster: cluster, web: &http.Client{Timeout: time.Minute}}
	for _, m := range cluster.Members {
		if err := f.add(m).start(); err != nil {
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
func (f *fleet) add(m *testnode.Member) *process {
	m.Env = append(m.Env, environ.OpenCluster)
	p := &process{Member: m, release: f.release, fleet: f}
	f.nodes = append(f.nodes, p)
	return p
}

// join starts a further node with an empty folder, and returns how long it took until that was ready.
func (f *fleet) join(ctx context.Context) (*process, time.Duration, error) {
	m, err := f.cluster.Add()
	if err != nil {
		return nil, 0, err
	}
	p := f.add(m)
	if err := errors.Join(os.RemoveAll(p.Dir), p.start()); err != nil {
		return nil, 0, err
	}
	took, err := p.awaitReady(ctx)
	return p, took, err
}

func (f *fleet) urls() (urls []string) {
	for _, p := range f.nodes {
		urls = append(urls, p.URL())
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
	return errors.Join(append(errs, f.cluster.Close())...)
}

func (p *process) start() (err error) {
	p.Program, p.Flags = p.release, []string{"--log-format", "json"} // a release may not know the further arguments
	if p.release == "" {
		p.Program, p.Flags = p.fleet.Binary, append(p.Flags, p.fleet.Serve...)
	}
	if p.Wrapper, p.releaseMemory, err = limitMemory(p.fleet.Memory); err == nil {
		err = p.Start()
	}
	if err != nil {
		return errors.Join(err, p.releaseMemory())
	}
	p.running, p.Running.Client = true, p.fleet.web
	return nil
}

// end sends a signal and waits for the end of the process. It is an error if that has ended by itself.
func (p *process) end(signal os.Signal) error {
	gone := p.Running.Gone()
	err := errors.Join(p.Running.Stop(signal), p.releaseMemory())
	p.running = false
	if gone != nil {
		return fmt.Errorf("%s has ended by itself: %w", p.Name, gone)
	}
	if err != nil && signal != syscall.SIGKILL {
		return fmt.Errorf("%s: %w; its log is %s", p.Name, err, p.Log())
	}
	return nil
}

// awaitReady waits until the node is ready, as `dapple health` asks it, and returns how long that took.
func (p *process) awaitReady(ctx context.Context) (time.Duration, error) {
	start := time.Now()
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	err := p.AwaitReady(ctx)
	return time.Since(start), err
}

// get asks without a token. The caller closes the answer; anything but 200 is an error.
func (p *process) get(ctx context.Context, path string) (io.ReadCloser, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, p.URL()+path, nil)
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
