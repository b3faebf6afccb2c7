// Command peers measures Dapple beside etcd, PostgreSQL and Rucio on this machine,
// and prints a table. See test/MEASUREMENTS.md.
package main

import (
	"context"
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
	Workloads []string `arg:"" optional:"" name:"workload" help:"Workloads to run; by default all but lookup-large. queries, failover, elections or silent-node must be the only one."`
	Files     int      `default:"5000000" help:"Files of lookup-large, with two replicas each. queries loads at most 1,000,000."`
	Rounds    int      `short:"r" default:"5" help:"How often each is measured."`
	Seconds   int      `short:"d" default:"10" help:"Seconds of each measurement."`
	Systems   []string `short:"s" help:"Systems to measure, with commas between them; all where none is named."`
	Binary    string   `default:"dapple" help:"The dapple binary."`
	Scripts   string   `default:"scripts" help:"The folder of scripts."`
	Hello     string   `hidden:"" help:"Measure nothing, but be the server at this address that says hello."`

	Failover  failoverOptions `embed:"" group:"failover"`
	Elections electionOptions `embed:"" group:"elections"`
}

// Run measures, prints, and fails where something could not be measured.
func (c *options) Run(ctx context.Context) error {
	if c.Hello != "" {
		return serveHello(ctx, c.Hello)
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
		chosen[i].files = max(c.Files, 1)
	}
	systems, left, err := c.systems(ctx)
	if err != nil {
		return err
	}
	r := &comparison{
		systems: systems, workloads: chosen, rounds: c.Rounds, duration: time.Duration(c.Seconds) * time.Second,
		folder: os.Getenv("BENCH_DIR"), progress: os.Stderr, floors: machine(), figures: map[cell][]figure{},
	}
	failed := r.run(ctx)
	if err := r.writeTables(os.Stdout); err != nil {
		return err
	}
	for _, why := range left {
		fmt.Printf("\nLeft out: %s.\n", why)
	}
	return failed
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
