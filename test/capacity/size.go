package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	// datasetReplicas is how many replicas the files of a dataset have.
	datasetReplicas = 2 * datasetFiles
	// A step loads a tenth of the next milestone, and at most maxStep datasets.
	maxStep = 10_000
)

// sizeCmd loads a catalogue and measures on the way.
type sizeCmd struct {
	common
	Files   int           `default:"10000000" help:"Files to load, at two RSEs each, in datasets of 1000."`
	First   int           `default:"5000000" help:"Files at the first milestone. Each further one has ten times as many, and the last has all."`
	Nodes   int           `help:"Nodes of the cluster: by default 3, or as many as the folder has. Further ones join."`
	Clients int           `default:"6" help:"Clients that load."`
	Probe   bool          `default:"true" negatable:"" help:"Register a file every 10 ms during the load and tell how long that takes."`
	Read    time.Duration `default:"5s" help:"How long to measure lookups, and lists, each time."`
}

// sizeReport is what is written as JSON.
type sizeReport struct {
	Nodes      int         `json:"nodes"`
	MemoryMiB  int64       `json:"memory_mib"`
	Clients    int         `json:"clients"`
	Serve      []string    `json:"serve_arguments"`
	Steps      []step      `json:"steps"`
	Milestones []milestone `json:"milestones"`
}

// step is one line of a load.
type step struct {
	Replicas int     `json:"replicas"`
	Seconds  float64 `json:"seconds"`
	Rate     float64 `json:"replicas_per_second"`
	// CPU is the processor time of all nodes per replica, in microseconds.
	CPU   float64      `json:"cpu_microseconds_per_replica"`
	Nodes []nodeSample `json:"nodes"`
	Probe *probeReport `json:"probe,omitempty"`
}

// loaded returns how many datasets the steps have loaded.
func (r *sizeReport) loaded() int {
	if len(r.Steps) == 0 {
		return 0
	}
	return r.Steps[len(r.Steps)-1].Replicas / datasetReplicas
}

// measured returns how many datasets there were at the last milestone.
func (r *sizeReport) measured() int {
	if len(r.Milestones) == 0 {
		return 0
	}
	return r.Milestones[len(r.Milestones)-1].Replicas / datasetReplicas
}

// sizeRun is a run of sizeCmd.
type sizeRun struct {
	cmd    *sizeCmd
	fleet  *fleet
	report sizeReport
	load   []*client.Client
}

// Run loads and measures. In a folder that an earlier run has left, it goes on behind that run's last step, and
// further nodes join.
func (c *sizeCmd) Run(ctx context.Context) (err error) {
	datasets := c.Files / datasetFiles
	if datasets < 1 || datasets > runs || c.First < datasetFiles {
		return fmt.Errorf("--files and --first must be %d to %d", datasetFiles, runs*datasetFiles)
	}
	r := &sizeRun{cmd: c, report: sizeReport{Nodes: cmp.Or(c.Nodes, 3), MemoryMiB: c.Memory, Clients: c.Clients, Serve: c.Serve}}
	if err := readReportFile(r.progress(), &r.report); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c.Nodes = cmp.Or(c.Nodes, r.report.Nodes)
	if was := &r.report; was.Nodes > c.Nodes || was.MemoryMiB != c.Memory || was.loaded() > datasets {
		return fmt.Errorf("%s has %d files on %d nodes with --memory %d: ask for at least as many files and nodes, and the same memory",
			c.Dir, was.loaded()*datasetFiles, was.Nodes, was.MemoryMiB)
	}
	if r.fleet, err = startFleet(ctx, c.common, r.report.Nodes); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.publish(), r.fleet.stop()) }()
	if err := r.grow(ctx); err != nil {
		return err
	}
	if r.load, err = r.fleet.connectAll(c.Clients); err != nil {
		return err
	}
	if r.report.loaded() == 0 {
		if err := addPlaces(ctx, r.load[0]); err != nil {
			return err
		}
	}
	for next := c.First / datasetFiles; r.report.measured() < datasets; next *= 10 {
		if err := r.reach(ctx, min(next, datasets)); err != nil {
			return err
		}
	}
	return nil
}

// grow has new nodes join until there are as many as the command asks for, and waits until all vote.
func (r *sizeRun) grow(ctx context.Context) error {
	for r.report.Nodes < r.cmd.Nodes {
		if _, _, err := r.fleet.join(ctx); err != nil {
			return err
		}
		r.report.Nodes++
		if err := writeReport(r.progress(), r.report); err != nil {
			return err
		}
	}
	c, err := r.fleet.connect(0)
	if err != nil {
		return err
	}
	defer c.Close()
	return poll(ctx, func() (bool, error) {
		status, err := c.ClusterStatus(ctx)
		return status.Voters.Total == r.cmd.Nodes, err
	})
}

// progress is the file that has the report so far.
func (r *sizeRun) progress() string { return filepath.Join(r.cmd.Dir, "progress.json") }

// publish writes the report, and prints the table.
func (r *sizeRun) publish() error {
	fmt.Printf("\n%s\nreport: %s\n", r.report.table(), r.cmd.JSON)
	return writeReport(r.cmd.JSON, r.report)
}

// reach loads up to a milestone and measures there, unless that was done.
func (r *sizeRun) reach(ctx context.Context, datasets int) error {
	if r.report.measured() >= datasets || r.report.loaded() > datasets {
		return nil
	}
	for from := r.report.loaded(); from < datasets; from = r.report.loaded() {
		s, err := r.step(ctx, from, min(from+min(max(datasets/10, 1), maxStep), datasets))
		if err != nil {
			return err
		}
		fmt.Println(s)
		r.report.Steps = append(r.report.Steps, s)
		if err := writeReport(r.progress(), r.report); err != nil {
			return err
		}
	}
	m, err := r.milestone(ctx, datasets)
	if err != nil {
		return fmt.Errorf("at %d replicas: %w", m.Replicas, err)
	}
	r.report.Milestones = append(r.report.Milestones, m)
	return writeReport(r.progress(), r.report)
}

// step loads the datasets from one to before another.
func (r *sizeRun) step(ctx context.Context, from, to int) (s step, err error) {
	before, err := r.fleet.sampleAll(ctx)
	if err != nil {
		return s, err
	}
	var writes *probe
	if r.cmd.Probe {
		if writes, err = startProbe(ctx, r.fleet, from); err != nil {
			return s, err
		}
		defer writes.stop()
	}
	took, err := loadDatasets(ctx, r.load, from, to)
	if err != nil {
		return s, err
	}
	replicas := float64((to - from) * datasetReplicas)
	s = step{Replicas: to * datasetReplicas, Seconds: took.Seconds(), Rate: replicas / took.Seconds()}
	if writes != nil {
		s.Probe = new(writes.report())
	}
	s.Nodes, err = r.fleet.sampleAll(ctx)
	for i, n := range s.Nodes {
		s.CPU += (n.CPU - before[i].CPU) * 1e6 / replicas
	}
	return s, err
}
