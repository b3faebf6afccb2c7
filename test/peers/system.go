package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// system is something to measure. Only one of them runs at a time.
type system struct {
	name string
	// runs lists the workloads that it can take.
	runs []string
	// slow to start: it is started once a round, not for each workload.
	slow bool
	// start starts it with its data in a folder of its own.
	start func(ctx context.Context, folder string) (*nodes, error)
	// startSingle starts one server instead, for the workloads that need that.
	startSingle func(ctx context.Context, folder string) (*nodes, error)
	// leaderGauge is the metric that tells the leader from the followers, or "" if the system elects none.
	leaderGauge string
	// measure runs a workload against nodes that have just been started, or have run others where it is slow.
	measure func(ctx context.Context, n *nodes, w workload, d time.Duration) (httpload.Result, error)
	// openCatalogue and openSearch prepare a single server for the measurements routes and queries, if runs has those.
	openCatalogue func(ctx context.Context, n *nodes) (catalogue, error)
	openSearch    func(ctx context.Context, n *nodes) (search, error)
	// startFailover starts a cluster for the measurement failover. It is nil if the system elects no leader.
	startFailover func(ctx context.Context, folder string, p placement) (*nodes, writeAt, error)
}

// systems returns the selected systems that can run here, and why the others cannot.
func (c *options) systems(ctx context.Context) (systems []system, left []string, err error) {
	available := []struct {
		name string
		make func(context.Context) (system, error)
	}{
		{"dapple", func(context.Context) (system, error) { return dapple(c.Binary), nil }},
		{"baseline", baseline},
		{"etcd", etcd},
		{bareTable().system, func(context.Context) (system, error) { return postgres(bareTable()) }},
		{realSchema().system, func(context.Context) (system, error) { return postgres(realSchema()) }},
		{"rucio", func(context.Context) (system, error) { return rucio(c.Scripts) }},
	}
	var names []string
	for _, a := range available {
		names = append(names, a.name)
		if len(c.Systems) > 0 && !slices.Contains(c.Systems, a.name) {
			continue
		}
		s, err := a.make(ctx)
		if err != nil {
			left = append(left, fmt.Sprintf("%s: %v", a.name, err))
			continue
		}
		systems = append(systems, s)
	}
	for _, name := range c.Systems {
		if !slices.Contains(names, name) {
			return nil, nil, fmt.Errorf("no system %q: there are %s", name, strings.Join(names, ", "))
		}
	}
	return systems, left, nil
}

// startFor starts the system as a workload needs it.
func (s system) startFor(ctx context.Context, w workload, folder string) (*nodes, error) {
	if w.single {
		return s.startSingle(ctx, folder)
	}
	n, err := s.start(ctx, folder)
	if err == nil && s.leaderGauge != "" {
		err = n.followerFirst(ctx, s.leaderGauge)
	}
	return n, err
}

// variable returns the value of an environment variable that must be set for a system to be measured.
func variable(name, what string) (string, error) {
	value := os.Getenv(name)
	if value == "" {
		return "", fmt.Errorf("%s names no %s", name, what)
	}
	return value, nil
}

// targets returns the nodes that the clients of a workload ask.
func (w workload) targets(urls []string) []string {
	if w.oneNode {
		return urls[:1]
	}
	return urls
}

// load is a closed loop.
func load(d time.Duration) httpload.Load { return httpload.Load{Duration: d, Warmup: warmup} }

// run runs a workload, where it says so once more at half of the rate that the first run came to, with other clients.
func (w workload) run(ctx context.Context, urls []string, d time.Duration, check func([]byte) error, generate func(client int) httpload.Generator) (httpload.Result, error) {
	closed := load(d)
	closed.Progress = w.meter.progress
	result, err := httpload.Run(ctx, closed, w.users(urls, check, generate))
	if err != nil || !w.half {
		return result, err
	}
	half := closed
	half.Rate = cmp.Or(result.RequestsPerSecond/2, 1)
	return httpload.Run(ctx, half, w.users(urls, check, func(client int) httpload.Generator { return generate(w.clients + client) }))
}

// users makes a workload's clients, spread over the targets.
func (w workload) users(urls []string, check func([]byte) error, generate func(client int) httpload.Generator) (clients []httpload.Client) {
	targets := w.targets(urls)
	for i := range w.clients {
		clients = append(clients, httpload.Client{Target: targets[i%len(targets)], Generate: generate(i), Check: check})
	}
	return clients
}
