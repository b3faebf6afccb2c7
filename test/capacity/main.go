// Command capacity measures clusters of processes on this machine: at size, with little memory, beside costly requests,
// and for hours under faults. scripts/measure runs it; test/MEASUREMENTS.md says what its figures mean.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/alecthomas/kong"
)

// cli is the whole command line.
type cli struct {
	Size    sizeCmd    `cmd:"" help:"Load files with two replicas each and measure on the way: rate, memory, disk, latency, restarts, joins, backups."`
	Memory  memoryCmd  `cmd:"" help:"Load three nodes under a memory limit, and then search, log in, back up and rejoin. No node may be killed."`
	Hostile hostileCmd `cmd:"" help:"Let an ordinary account send its costliest requests, and measure the writes of another account."`
	Bodies  bodiesCmd  `cmd:"" help:"Send many bodies of the costliest shapes at once to a node under a memory limit. It may not be killed."`
	Crowd   crowdCmd   `cmd:"" help:"Send crowds of lists and idle connections to a node under a memory limit. It may not be killed, and may cut no list."`
	Routes  routesCmd  `cmd:"" help:"Send a crowd of ordinary requests to each route of a node under a memory limit. It may not be killed, and must respond to all."`
	Matrix  matrixCmd  `cmd:"" help:"Send crowds of lookups, lists, long headers and registrations with each protocol to a node under a memory limit. It must respond to all."`
	Share   shareCmd   `cmd:"" help:"Let an ordinary account load files, and measure the small writes of it and of another account at every node."`
	Bench   benchCmd   `cmd:"" help:"Run workloads of dapple bench against a new cluster."`
	Soak    soakCmd    `cmd:"" help:"Keep a cluster and a mover at work while faults come and go. Nothing may be lost, and latency, memory and disk must stay level."`
}

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var c cli
	parsed := kong.Parse(&c, kong.Name("capacity"), kong.BindTo(ctx, (*context.Context)(nil)))
	err := parsed.Run()
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "capacity:", err)
		os.Exit(1)
	}
}

// common are the flags of all commands.
type common struct {
	Binary string   `required:"" help:"The dapple binary to measure."`
	Dir    string   `required:"" help:"Folder for the nodes' data; it is made and left." placeholder:"DIR"`
	JSON   string   `name:"json" required:"" help:"File for the report." placeholder:"FILE"`
	Serve  []string `name:"serve" sep:"none" help:"A further argument of dapple serve, as --serve=--cache-bytes=1000000." placeholder:"ARG"`
	Memory int64    `help:"Most memory of each node in MiB, including the page cache. It takes root and cgroups." placeholder:"MIB"`

	// release is the program of an earlier release that the nodes begin with, instead of Binary.
	release string
}
