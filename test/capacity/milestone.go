package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	// settleTime bounds the wait for the end of compactions, settled is how long there must have been none.
	settleTime, settled = 5 * time.Minute, 3 * time.Second
	// coldReads is how many files each client looks up with empty caches, and then again.
	coldReads = 250
	// samples is how often a write is measured.
	samples = 20
)

// milestone is measured while no load runs. Times without a unit in their type are seconds.
type milestone struct {
	Replicas int          `json:"replicas"`
	Nodes    []nodeSample `json:"nodes"`
	// Cold are lookups at a node that has just started without a page cache, Warm the same ones again, and Lookup those of any files.
	Cold     readReport `json:"cold_lookup"`
	Warm     readReport `json:"warm_lookup"`
	Lookup   readReport `json:"lookup"`
	List     readReport `json:"list"`
	Attach   latencies  `json:"attach"`
	Rule     latencies  `json:"rule"`
	Counters latencies  `json:"counters"`
	// Restart and Recovery last from the start of a node until it is ready, after SIGTERM and after SIGKILL.
	Restart  float64 `json:"restart_seconds"`
	Recovery float64 `json:"recovery_seconds"`
	// Snapshot is the longest one so far.
	Snapshot float64 `json:"longest_snapshot_seconds"`
	Join     float64 `json:"join_seconds"`
	Backup   float64 `json:"backup_seconds"`
	Restore  float64 `json:"restore_seconds"`
	Digest   float64 `json:"digest_seconds"`
}

// milestone waits for the end of compactions, and measures.
func (r *sizeRun) milestone(ctx context.Context, datasets int) (milestone, error) {
	m, f := milestone{Replicas: datasets * datasetReplicas}, r.fleet
	for _, part := range []struct {
		name string
		do   func() error
	}{
		{"compactions", func() error { return f.settle(ctx) }},
		{"memory and disk", func() error { return m.sample(ctx, f) }},
		{"writes", func() error { return m.write(ctx, r.load[0], datasets) }},
		{"restarts and reads", func() error { return m.restart(ctx, f, datasets, r.cmd.Read) }},
		{"digest", timed(&m.Digest, func() error { return f.digest(ctx) })},
		{"join", func() (err error) { m.Join, err = f.joinAndLeave(ctx, r.load[0]); return err }},
		{"backup and restore", func() (err error) { m.Backup, m.Restore, err = f.backUpAndRestore(ctx); return err }},
	} {
		fmt.Printf("== %d replicas: %s\n", m.Replicas, part.name)
		if err := part.do(); err != nil {
			return m, fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return m, nil
}

// timed returns a function that does something and stores how many seconds that took.
func timed(seconds *float64, do func() error) func() error {
	return func() error {
		start := time.Now()
		err := do()
		*seconds = time.Since(start).Seconds()
		return err
	}
}

func (m *milestone) sample(ctx context.Context, f *fleet) (err error) {
	if m.Nodes, err = f.sampleAll(ctx); err != nil {
		return err
	}
	snapshots, err := f.allSnapshots()
	m.Snapshot = longest(snapshots)
	return err
}

// write attaches the files of some datasets to new ones, gives those a rule, and asks for the counters of their RSEs.
func (m *milestone) write(ctx context.Context, c *client.Client, datasets int) error {
	attach, rule, counters := newHistogram(), newHistogram(), newHistogram()
	for i := range samples {
		d := int(scatter(uint64(i)) % uint64(datasets))
		first, _ := places(d)
		rse, chosen := rseName(first), client.DIDName{Scope: scope, Name: fmt.Sprintf("selection.%d", time.Now().UnixNano())}
		files := make([]client.DIDName, datasetFiles)
		for n := range files {
			files[n] = client.DIDName{Scope: scope, Name: fileName(d, n)}
		}
		if err := errors.Join(c.AddDID(ctx, chosen, "DATASET"), c.SetAccountLimit(ctx, "root", rse, -1)); err != nil {
			return err
		}
		err := errors.Join(
			observed(attach, func() error { return c.Attach(ctx, chosen, files) }),
			observed(rule, func() error {
				_, err := protect(ctx, c, chosen, client.NewRule{Copies: 1, RSEExpression: rse})
				return err
			}),
			observed(counters, func() error { return countFiles(ctx, c, rse) }),
		)
		if err != nil {
			return err
		}
	}
	m.Attach, m.Rule, m.Counters = latenciesOf(attach), latenciesOf(rule), latenciesOf(counters)
	return nil
}

// protect makes a rule for a dataset, and returns its id once it is satisfied.
func protect(ctx context.Context, c *client.Client, dataset client.DIDName, rule client.NewRule) (string, error) {
	ids, err := c.AddRules(ctx, []client.DIDName{dataset}, rule)
	if err != nil {
		return "", err
	}
	return ids[0], poll(ctx, func() (bool, error) {
		made, err := c.GetRule(ctx, ids[0])
		return made.State == "OK", err
	})
}

func countFiles(ctx context.Context, c *client.Client, rse string) error {
	if n, err := replicasAt(ctx, c, rse); err != nil || n >= datasetFiles {
		return err
	}
	return fmt.Errorf("the counters of %s lack files", rse)
}

// poll asks until the answer is yes or an error.
func poll(ctx context.Context, is func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, readyTime)
	defer cancel()
	for {
		if yes, err := is(); yes || err != nil {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(readyPoll):
		}
	}
}

// settle waits until no node has compacted for a while.
func (f *fleet) settle(ctx context.Context) error {
	start := time.Now()
	last := start
	ticker := time.NewTicker(250 * time.Millisecond)
	defer ticker.Stop()
	for time.Since(start) < settleTime && time.Since(last) < settled {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-ticker.C:
		}
		for _, p := range f.nodes {
			m, err := p.metrics(ctx)
			if err != nil {
				return err
			}
			if m.value("dapple_pebble_compactions_running") > 0 {
				last = time.Now()
			}
		}
	}
	return nil
}
