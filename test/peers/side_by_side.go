package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"
)

// server is the single server of a system.
type server struct {
	system
	*nodes
}

// sideBySide prints the table of a measurement whose catalogues take minutes to load. It starts one server of each system,
// and keeps all of them running. So measure can load each once, and then let them take turns. This happens --loads times.
func (c *options) sideBySide(ctx context.Context, name string, rows []workload, measure func(*comparison, []server) error) error {
	if len(c.Systems) == 0 {
		c.Systems = []string{own, bareTable().system, realSchema().system}
	}
	systems, left, err := c.systems(ctx)
	if err != nil {
		return err
	}
	systems = slices.DeleteFunc(systems, func(s system) bool {
		runs := slices.Contains(s.runs, name)
		if !runs {
			left = append(left, fmt.Sprintf("%s: it does not run %s", s.name, name))
		}
		return !runs
	})

	results := c.newComparison(systems, rows, left)
	var failed []error
	for range c.Loads {
		failed = append(failed, results.withServers(ctx, nil, func(servers []server) error { return measure(results, servers) }))
	}
	results.method = fmt.Sprintf("Files: %s. Loads: %d.", number(float64(c.Files)), c.Loads)
	return errors.Join(append(failed, results.writeTables(os.Stdout))...)
}

// withServers starts the systems that are not yet among started, calls do with all servers, and removes them.
func (c *comparison) withServers(ctx context.Context, started []server, do func([]server) error) error {
	if len(started) == len(c.systems) {
		return do(started)
	}

	s := c.systems[len(started)]
	return c.withNodes(ctx, s, workload{single: true}, func(n *nodes) error {
		return c.withServers(ctx, append(started, server{s, n}), do)
	})
}

// keep adds a figure to a row of the table.
func (c *comparison) keep(row workload, s server, value float64) {
	at := cell{row.name, s.name}
	c.figures[at] = append(c.figures[at], figure{value: value})
	fmt.Fprintf(c.progress, "%s %s: %s %s\n", s.name, row.name, number(value), row.metric.unit)
}

// cost returns the CPU time that the servers use while do runs.
func (n *nodes) cost(do func() error) (time.Duration, error) {
	cpu := meter{used: n.processorTime}
	cpu.start()
	err := do()
	cpu.stop()
	return cpu.last.used - cpu.first.used, errors.Join(err, cpu.err)
}
