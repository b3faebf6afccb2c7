package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"syscall"
)

// routesCmd checks that a small node survives a crowd at each route of the API.
type routesCmd struct {
	common
	Only    string `help:"Run only the loads whose names match this regular expression, such as '^GET /rses'." placeholder:"PATTERN"`
	Clients int    `default:"1900" help:"Requests at once to each route."`
}

// routeLoad is one line of the report.
type routeLoad struct {
	name string
	// run returns an error if the node fails the load.
	run func(context.Context, *routeCrowd) error
}

// routePart is what happened in one load.
type routePart struct {
	memoryPhase
	// Statuses counts the complete responses by their status.
	Statuses map[int]int `json:"statuses"`
	Note     string      `json:"note,omitempty"`
	Failure  string      `json:"failure,omitempty"`
}

// routeCrowd is the node and the clients of all loads.
type routeCrowd struct {
	node  *process
	root  *caller
	users []routeUser
	// clients keep their connections from load to load, so that their requests arrive at once.
	clients []*routeClient
	part    routePart
}

// Run continues after a load that has failed, even if it has killed the node.
func (r *routesCmd) Run(ctx context.Context) (err error) {
	loads, err := r.chooseLoads()
	if err != nil {
		return err
	}

	unlimited := r.common
	unlimited.Memory = 0
	f, err := startFleet(ctx, unlimited, 1)
	if err != nil {
		return err
	}
	var report []routePart
	defer func() { err = errors.Join(err, f.stop(), writeReport(r.JSON, report)) }()

	c := &routeCrowd{node: f.nodes[0]}
	if err := c.fillCatalogue(ctx); err != nil {
		return err
	}
	if err := c.node.end(syscall.SIGTERM); err != nil {
		return err
	}

	f.Memory = cmp.Or(r.Memory, 256)
	for i := range r.Clients {
		c.clients = append(c.clients, newRouteClient(c.node.URL(), i))
	}

	var failures error
	for _, load := range loads {
		if err := c.runLoad(ctx, load); err != nil {
			c.part.Failure = err.Error()
			failures = errors.Join(failures, fmt.Errorf("%s has failed", load.name))
		}
		c.part.show(f.Memory)
		report = append(report, c.part)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return failures
}

func (r *routesCmd) chooseLoads() ([]routeLoad, error) {
	if r.Clients < 1 {
		return nil, errors.New("--clients must be at least 1")
	}
	only, err := regexp.Compile(r.Only)
	if err != nil {
		return nil, fmt.Errorf("--only: %w", err)
	}

	loads, err := routeLoads()
	if err != nil {
		return nil, err
	}
	loads = slices.DeleteFunc(loads, func(load routeLoad) bool { return !only.MatchString(load.name) })
	if len(loads) == 0 {
		return nil, fmt.Errorf("--only: no load matches %q", r.Only)
	}
	return loads, nil
}

// runLoad runs a load, and starts the node first unless it runs. It kills a node that is not ready afterwards.
func (c *routeCrowd) runLoad(ctx context.Context, load routeLoad) error {
	c.part = routePart{memoryPhase: memoryPhase{Name: load.name}, Statuses: map[int]int{}}
	if !c.node.running {
		if err := c.startNode(ctx); err != nil {
			return err
		}
	}

	// watchMemory returns as soon as the node has died, but the load still counts its responses then.
	ended := make(chan struct{})
	phase, err := c.node.fleet.watchMemory(ctx, load.name, func(ctx context.Context) error {
		defer close(ended)
		return load.run(ctx, c)
	})
	<-ended
	c.part.memoryPhase = phase

	settling, cancel := context.WithTimeout(ctx, patience) // the node may still apply writes that have timed out
	defer cancel()
	_, unready := c.node.awaitReady(settling)
	if unready == nil {
		return err
	}
	if gone := c.node.end(syscall.SIGKILL); gone != nil {
		return fmt.Errorf("the node has died: %s; its log is %s", c.node.Running.ProcessState, c.node.Log())
	}
	return errors.Join(unready, err)
}

func (c *routeCrowd) startNode(ctx context.Context) error {
	if err := c.node.start(); err != nil {
		return err
	}
	if _, err := c.node.awaitReady(ctx); err != nil {
		return err
	}

	for _, client := range c.clients {
		client.web.CloseIdleConnections()
		if got := client.send(ctx, routeRequest{method: "GET", target: "/ping"}); got.err != nil {
			return got.err
		}
	}
	return nil
}

func (p routePart) show(memory int64) {
	fmt.Printf("%-60s %5.1f s, peak %d of %d MiB, statuses %v %s\n", p.Name, p.Seconds, p.Peak, memory, p.Statuses, p.Note)
	if p.Failure != "" {
		fmt.Printf("  FAILED %.400s\n", p.Failure)
	}
}
