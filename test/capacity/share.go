package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// shareCmd measures small writes at every node, while one account loads files above its share of work.
type shareCmd struct {
	common
	Duration time.Duration `default:"30s" help:"Length of each load."`
	Clients  []int         `default:"1,24" help:"Clients that load; each number gets a run of its own. The first client uses the first node, and so on."`
	Files    int           `default:"5000" help:"Files per request of the load, with 10 metadata keys each."`
	Every    time.Duration `default:"3s" help:"Time between the writes of the other account."`
	Wait     time.Duration `default:"2s" help:"Fail if a small write beside one client takes longer."`
	Work     int           `help:"Value of the cluster setting share/work, for a machine on which one client stays below the default." placeholder:"RECORDS"`
	Beside   []string      `sep:"none" type:"existingfile" help:"Also measure this program of an earlier release, which cannot fail the run." placeholder:"FILE"`
}

// shareRun is the result of one load on a new cluster.
type shareRun struct {
	Program string  `json:"program"`
	Clients int     `json:"clients"`
	Rate    float64 `json:"files_per_second"`
	// Refused counts the requests of the load that failed.
	Refused int64 `json:"refused"`
	// Loader has the small writes of the account that loads, by node. Other has those of the other account.
	Loader [3]smallWrites `json:"loading_account"`
	Other  [3]smallWrites `json:"other_account"`
}

// smallWrites describes the registrations of one file by one account at one node.
type smallWrites struct {
	Count   int     `json:"count"`
	Failed  int     `json:"failed"`
	Longest float64 `json:"longest_seconds"`
}

func (w smallWrites) String() string {
	return fmt.Sprintf("%5.2f s (%d of %d failed)", w.Longest, w.Failed, w.Count)
}

// Run measures each program with each number of clients.
func (c *shareCmd) Run(ctx context.Context) (err error) {
	var report []shareRun
	defer func() { err = errors.Join(err, writeReport(c.JSON, report)) }()
	var slow error
	for _, clients := range c.Clients {
		for i, program := range append([]string{c.Binary}, c.Beside...) {
			run, err := c.measure(ctx, program, clients, filepath.Join(c.Dir, fmt.Sprint("run", len(report))))
			if err != nil {
				return err
			}
			report = append(report, run)
			fmt.Printf("%s, %d clients: %.0f files per second, %d requests refused; longest small write at each node:\n  loading account %v\n  other account   %v\n",
				program, clients, run.Rate, run.Refused, run.Loader, run.Other)
			for _, w := range append(run.Loader[:], run.Other[:]...) {
				if i == 0 && clients == 1 && (w.Failed > 0 || w.Longest > c.Wait.Seconds()) {
					slow = fmt.Errorf("beside one client, a small write failed or took longer than %s", c.Wait)
				}
			}
		}
	}
	return slow
}

func (c *shareCmd) measure(ctx context.Context, program string, clients int, dir string) (run shareRun, err error) {
	own := c.common
	own.Binary, own.Dir = program, dir
	f, err := startFleet(ctx, own, len(run.Loader))
	if err != nil {
		return run, err
	}
	defer func() { err = errors.Join(err, f.stop()) }()
	callers, err := f.addAccounts(ctx, "ann", "eve")
	if err == nil && c.Work > 0 {
		err = f.command(ctx, "cluster", "setting", "--url", f.nodes[0].URL(), "--user", user, fmt.Sprint("share/work=", c.Work))
	}
	if err != nil {
		return run, err
	}
	run.Program, run.Clients = program, clients
	loading, cancel := context.WithTimeout(ctx, c.Duration)
	defer cancel()
	var (
		all             sync.WaitGroup
		loaded, refused atomic.Int64
	)
	for i := range clients {
		all.Go(func() {
			for n := 0; loading.Err() == nil; n++ {
				text := registration("eve", fmt.Sprint("c", i, "r", n, "f"), c.Files, shortKeys(10))
				if _, err := callers["eve"].send(loading, i, http.MethodPost, "/replicas", []byte(text)); err == nil {
					loaded.Add(int64(c.Files))
				} else if loading.Err() == nil {
					refused.Add(1)
				}
			}
		})
	}
	// The small writes outlast the load, so that one that hangs shows its whole wait.
	for node := range run.Loader {
		all.Go(func() {
			for timing.Sleep(loading, c.Every/10) == nil {
				run.Loader[node].add(ctx, callers["eve"], "eve", node)
			}
		})
	}
	for n := 0; timing.Sleep(loading, c.Every) == nil; n++ {
		node := n % len(run.Other)
		run.Other[node].add(ctx, callers["ann"], "ann", node)
	}
	all.Wait()
	run.Rate, run.Refused = float64(loaded.Load())/c.Duration.Seconds(), refused.Load()
	return run, ctx.Err()
}

// add registers one more file at a node, and records the outcome.
func (w *smallWrites) add(ctx context.Context, from *caller, scope string, node int) {
	text, begun := registration(scope, fmt.Sprint("n", node, "w", w.Count, "f"), 1, ""), time.Now()
	if _, err := from.send(ctx, node, http.MethodPost, "/replicas", []byte(text)); err != nil {
		w.Failed++
	}
	w.Count, w.Longest = w.Count+1, max(w.Longest, time.Since(begun).Seconds())
}
