package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strconv"

	"github.com/prometheus/procfs"
	"golang.org/x/sync/errgroup"
)

// The idle connections are a few more than a node with ample memory accepts.
const idleConnections, idleSources = 4100, 8

// idleCost is what the node's idle connections hold.
type idleCost struct {
	Open int `json:"open"`
	// Heap and Stack are in KiB per open connection.
	Heap  int `json:"heap_kib"`
	Stack int `json:"stack_kib"`
}

// openIdle sends a request on each of many connections, which stay open until ctx ends. It reports their cost.
func (c *crowd) openIdle(ctx context.Context, r crowdRequest) error {
	before, err := c.readUsage(ctx)
	if err != nil {
		return err
	}

	opening, untilFailure := errgroup.WithContext(ctx)
	opening.SetLimit(idleSources)
	for i := range cmp.Or(c.Clients, idleConnections) {
		opening.Go(func() error { return c.newClient(ctx, 1+i%idleSources).connect(untilFailure, r) })
	}
	if err := opening.Wait(); err != nil {
		return err
	}

	after, err := c.readUsage(ctx)
	if err != nil {
		return err
	}
	const leastOpen = 100 // fewer would be lost among the node's other files and memory
	if open := after.files - before.files; open >= leastOpen {
		c.part.Idle = &idleCost{Open: open, Heap: (after.heap - before.heap) / open >> 10, Stack: (after.stack - before.stack) / open >> 10}
	}
	return nil
}

// nodeUsage is the number of a node's open files, and the bytes of its live heap and of its stacks.
type nodeUsage struct{ files, heap, stack int }

var memoryStats = regexp.MustCompile(`(?s)# HeapAlloc = (\d+).*# Stack = (\d+)`)

// readUsage lets the node collect its garbage first.
func (c *crowd) readUsage(ctx context.Context) (usage nodeUsage, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.debugURL+"/debug/pprof/heap?gc=1&debug=1", nil)
	if err != nil {
		return usage, err
	}
	response, err := c.node.fleet.web.Do(request)
	if err != nil {
		return usage, err
	}
	defer response.Body.Close()
	profile, err := io.ReadAll(response.Body)
	if err != nil {
		return usage, err
	}

	stats := memoryStats.FindSubmatch(profile)
	if stats == nil {
		return usage, fmt.Errorf("the heap's profile has no statistics: %s", response.Status)
	}
	usage.heap, _ = strconv.Atoi(string(stats[1])) // both are digits
	usage.stack, _ = strconv.Atoi(string(stats[2]))

	proc, err := procfs.NewProc(c.node.Running.Process.Pid)
	if err != nil {
		return usage, err
	}
	usage.files, err = proc.FileDescriptorsLen()
	return usage, err
}
