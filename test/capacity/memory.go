package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// simultaneousLogins is the number of clients that log in at each node at once.
const simultaneousLogins = 20

// memoryCmd checks that nodes with default settings survive a memory limit, by default 256 MiB.
type memoryCmd struct {
	common
	Files   int `default:"5000000" help:"Files to load, at two RSEs each, in datasets of 1000."`
	Clients int `default:"6" help:"Clients that load."`
}

// memoryPhase is one line of the report.
type memoryPhase struct {
	Name    string  `json:"name"`
	Seconds float64 `json:"seconds"`
	// Peak is the largest sample of any node's anonymous memory. The kernel can reclaim the rest, which is cached files.
	Peak uint64 `json:"peak_anonymous_mib"`
}

// Run fails as soon as a node has ended.
func (c *memoryCmd) Run(ctx context.Context) (err error) {
	datasets := c.Files / datasetFiles
	if datasets < 1 || datasets > runs {
		return fmt.Errorf("--files must be %d to %d", datasetFiles, runs*datasetFiles)
	}
	c.Memory = cmp.Or(c.Memory, 256)
	f, err := startFleet(ctx, c.common, 3)
	if err != nil {
		return err
	}
	var report []memoryPhase
	defer func() { err = errors.Join(err, f.stop(), writeReport(c.JSON, report)) }()
	clients, err := f.connectAll(c.Clients)
	if err != nil {
		return err
	}
	measure := func(name string, work func(context.Context) error) {
		if err == nil {
			var phase memoryPhase
			phase, err = f.watchMemory(ctx, name, work)
			report = append(report, phase)
			fmt.Printf("%-8s %7.1f s, peak %d of %d MiB\n", name, phase.Seconds, phase.Peak, c.Memory)
		}
	}
	err = addPlaces(ctx, clients[0])
	measure("load", func(ctx context.Context) error {
		_, failure := loadDatasets(ctx, clients, 0, datasets)
		return failure
	})
	measure("searches", func(ctx context.Context) error {
		return f.atOnce(2, func(api *client.Client) error { return searchFirstFiles(ctx, api, datasets) })
	})
	measure("logins", func(ctx context.Context) error {
		return f.atOnce(simultaneousLogins, func(api *client.Client) error {
			_, failure := api.Whoami(ctx)
			return failure
		})
	})
	measure("backup", func(ctx context.Context) error {
		return f.command(ctx, "cluster", "backup", "--url", f.nodes[0].URL(), "--user", user, filepath.Join(f.Dir, "catalogue.backup"))
	})
	if err != nil {
		return err
	}
	last := f.nodes[2]
	err = errors.Join(last.end(syscall.SIGTERM), os.RemoveAll(last.Dir), last.start())
	measure("rejoin", func(ctx context.Context) error {
		_, failure := last.awaitReady(ctx)
		return failure
	})
	return err
}

// watchMemory samples the memory of the nodes while work runs.
func (f *fleet) watchMemory(ctx context.Context, name string, work func(context.Context) error) (memoryPhase, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	phase, start, done := memoryPhase{Name: name}, time.Now(), make(chan error, 1)
	go func() { done <- work(ctx) }()
	for {
		for _, p := range f.nodes {
			if err := p.Running.Gone(); err != nil {
				return phase, fmt.Errorf("%s: %s: %w", name, p.Name, err)
			}
			if proc, err := procfs.NewProc(p.Running.Process.Pid); err == nil {
				status, _ := proc.NewStatus() // the next round reports a node that has just ended
				phase.Peak = max(phase.Peak, status.RssAnon>>20)
			}
		}
		phase.Seconds = time.Since(start).Seconds()
		select {
		case err := <-done:
			return phase, err
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// atOnce calls do concurrently with some new clients of each node.
func (f *fleet) atOnce(perNode int, do func(*client.Client) error) error {
	clients, err := f.connectAll(perNode * len(f.nodes))
	if err != nil {
		return err
	}
	var group errgroup.Group
	for _, api := range clients {
		group.Go(func() error { return do(api) })
	}
	return group.Wait()
}

// searchFirstFiles scans all files for the first hundred of each dataset with numbered names.
func searchFirstFiles(ctx context.Context, api *client.Client, datasets int) error {
	found := 0
	for _, err := range api.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Name: "*._0000*.root.1", Type: "file"}) {
		if err != nil {
			return err
		}
		found++
	}
	if want := (datasets + 1) / 2 * 100; found != want {
		return fmt.Errorf("a search has found %d files instead of %d", found, want)
	}
	return nil
}
