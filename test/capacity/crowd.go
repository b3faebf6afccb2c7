package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"syscall"

	"github.com/dapple-catalogue/dapple/test/kit/ports"
	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// crowdCmd checks that a small node survives many clients at once, and that their lists finish.
type crowdCmd struct {
	common
	Only    []string `sep:"none" help:"Run only the load with this name. Repeat it for several loads." placeholder:"NAME"`
	All     bool     `help:"Also run the other shapes of the loads."`
	Clients int      `help:"Short lists or idle connections of each load, instead of the load's own number."`
	HTTP2   bool     `name:"http2" help:"Use HTTP/2 for the loads with TLS."`
}

// crowdLoad is one line of the report. Each load gets a newly started node.
type crowdLoad struct {
	name string
	// memory is the node's limit in MiB, unless --memory sets it.
	memory int64
	// isOptional is set if the load runs only with --all or --only.
	isOptional, usesTLS bool
	// run returns an error if the node fails the load.
	run func(context.Context, *crowd) error
}

// crowdPart is what happened in one load.
type crowdPart struct {
	memoryPhase
	Lists listTally `json:"lists"`
	// Idle is nil if the load has no idle connections.
	Idle    *idleCost `json:"idle,omitempty"`
	Failure string    `json:"failure,omitempty"`
}

// crowd is the node and the clients of one load.
type crowd struct {
	*crowdCmd
	node *process
	// url and debugURL are those of the node's API and of its profiles.
	url, debugURL string
	// tokens has one token for each ordinary account.
	tokens      []string
	certificate *loopbackCertificate
	part        crowdPart
}

// Run continues after a load that has failed, even if it has killed the node.
func (c *crowdCmd) Run(ctx context.Context) (err error) {
	loads, err := c.chooseLoads()
	if err != nil {
		return err
	}
	debugPort, err := ports.Reserve()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, debugPort.Release()) }()

	unlimited := c.common
	unlimited.Memory = 0
	f, err := startFleet(ctx, unlimited, 1)
	if err != nil {
		return err
	}
	var report []crowdPart
	defer func() { err = errors.Join(err, f.stop(), writeReport(c.JSON, report)) }()

	shared := crowd{crowdCmd: c, node: f.nodes[0], debugURL: "http://" + debugPort.Address}
	if err := shared.setUp(ctx); err != nil {
		return err
	}
	c.Serve = append(c.Serve, "--debug-addr="+debugPort.Address)

	var failures error
	for _, load := range loads {
		one := shared
		if err := one.runLoad(ctx, load); err != nil {
			one.part.Failure = err.Error()
			failures = errors.Join(failures, fmt.Errorf("%s has failed", load.name))
		}
		one.part.show(f.Memory)
		report = append(report, one.part)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return failures
}

func (c *crowdCmd) chooseLoads() ([]crowdLoad, error) {
	if c.Clients < 0 {
		return nil, errors.New("--clients must not be negative")
	}
	loads := crowdLoads()
	var names []string
	for _, load := range loads {
		names = append(names, load.name)
	}
	for _, name := range c.Only {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("--only: there is no load %q; the loads are %q", name, names)
		}
	}

	return slices.DeleteFunc(loads, func(load crowdLoad) bool {
		if len(c.Only) > 0 {
			return !slices.Contains(c.Only, load.name)
		}
		return load.isOptional && !c.All
	}), nil
}

// runLoad starts the node for a load, runs the load, and kills the node.
func (c *crowd) runLoad(ctx context.Context, load crowdLoad) (err error) {
	c.part.Name = load.name
	f := c.node.fleet
	f.Memory, f.Serve, c.url = cmp.Or(c.Memory, load.memory), c.Serve, c.node.URL()
	if load.usesTLS {
		c.url = "https://" + c.node.HTTP
		f.Serve = slices.Concat(c.Serve, c.certificate.serveFlags(), []string{fmt.Sprint("--http2=", c.HTTP2)})
	}
	if err := c.node.start(); err != nil {
		return err
	}
	defer func() {
		if gone := c.node.end(syscall.SIGKILL); gone != nil {
			err = fmt.Errorf("the node has died: %s; its log is %s", c.node.Running.ProcessState, c.node.Log())
		}
	}()

	starting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	c.node.Running.Client = c.newClient(starting, 0).web
	if err := c.node.Running.AwaitReady(starting, c.url); err != nil {
		return err
	}

	// watchMemory returns as soon as the node has died, but the load still counts its lists then.
	ended := make(chan struct{})
	phase, err := f.watchMemory(ctx, load.name, func(ctx context.Context) error {
		defer close(ended)
		return load.run(ctx, c)
	})
	<-ended
	c.part.memoryPhase = phase
	return errors.Join(testnode.CheckReady(ctx, c.node.Running.Client, c.url), err)
}

func (p crowdPart) show(memory int64) {
	fmt.Printf("%-32s %5.1f s, peak %d of %d MiB, %s\n", p.Name, p.Seconds, p.Peak, memory, p.Lists)
	if p.Idle != nil {
		fmt.Printf("  %d connections are open, each with %d KiB of heap and %d KiB of stack\n", p.Idle.Open, p.Idle.Heap, p.Idle.Stack)
	}
	if p.Failure != "" {
		fmt.Printf("  FAILED %.400s\n", p.Failure)
	}
}
