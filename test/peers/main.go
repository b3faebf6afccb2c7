// Command peers measures Dapple beside etcd, PostgreSQL and Rucio on this machine,
// and prints a table. See test/MEASUREMENTS.md.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/alecthomas/kong"
)

// options are the command line.
type options struct {
	Workloads []string `arg:"" optional:"" name:"workload" help:"Workloads to run; by default all but lookup-large. queries, failover, elections or silent-node must be the only one. routes can be followed by the names of its steps."`
	Files     int      `default:"5000000" help:"Files of routes and lookup-large. queries loads at most 1,000,000."`
	Rounds    int      `short:"r" default:"5" help:"How often each is measured."`
	Loads     int      `default:"1" help:"How often routes and queries start with empty servers. Each load has all rounds."`
	Floors    bool     `default:"true" negatable:"" help:"Measure the limits of the machine in each round, which takes 12 s."`
	Seconds   int      `short:"d" default:"10" help:"Seconds of each measurement."`
	Systems   []string `short:"s" help:"Systems to measure, with commas between them; all where none is named."`
	Binary    string   `default:"dapple" help:"The dapple binary."`
	Scripts   string   `default:"scripts" help:"The folder of scripts."`
	Hello     string   `hidden:"" help:"Measure nothing, but be the server at this address that says hello."`

	Routes    routeOptions    `embed:"" group:"routes"`
	Failover  failoverOptions `embed:"" group:"failover"`
	Elections electionOptions `embed:"" group:"elections"`
}

// Run measures, prints, and fails where something could not be measured.
func (c *options) Run(ctx context.Context) error {
	if c.Hello != "" {
		return serveHello(ctx, c.Hello)
	}
	if min(c.Rounds, c.Loads, c.Files) < 1 {
		return errors.New("--rounds, --loads and --files must be at least 1")
	}

	if slices.Index(c.Workloads, routes) == 0 {
		return c.measureRoutes(ctx, c.Workloads[1:])
	}
	if slices.Equal(c.Workloads, []string{failover}) {
		return c.measureFailover(ctx)
	}
	if slices.Equal(c.Workloads, []string{elections}) {
		return c.measureElections(ctx)
	}
	if slices.Equal(c.Workloads, []string{silentNode}) {
		return c.measureSilentNode(ctx)
	}
	if slices.Equal(c.Workloads, []string{queries}) {
		return c.measureQueries(ctx)
	}
	chosen, err := chosenWorkloads(c.Workloads)
	if err != nil {
		return err
	}
	for i := range chosen {
		chosen[i].files = c.Files
	}
	systems, left, err := c.systems(ctx)
	if err != nil {
		return err
	}

	r := c.newComparison(systems, chosen, left)
	r.method = fmt.Sprintf("A measurement: %s.", r.duration)
	if c.Floors {
		r.floors = machine()
	}
	failed := r.run(ctx)
	return errors.Join(failed, r.writeTables(os.Stdout))
}

// newComparison returns a comparison without figures. left says why other systems are missing.
func (c *options) newComparison(systems []system, rows []workload, left []string) *comparison {
	r := &comparison{
		systems: systems, workloads: rows, rounds: c.Rounds, duration: time.Duration(c.Seconds) * time.Second,
		folder: os.Getenv("BENCH_DIR"), progress: os.Stderr, figures: map[cell][]figure{},
	}
	for _, why := range left {
		r.notes = append(r.notes, "Left out: "+why+".")
	}
	return r
}

func main() {
	var o options
	parsed := kong.Parse(&o, kong.Name("compare"))
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	parsed.BindTo(ctx, (*context.Context)(nil))
	if err := parsed.Run(); err != nil {
		fmt.Fprintf(os.Stderr, "compare: %v\n", err)
		stop()
		os.Exit(1)
	}
}
