//go:build !windows

package program

import (
	"os"
	"runtime/debug"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/alecthomas/kong"

	"github.com/dapple-catalogue/dapple/node"
)

// fitContainer passes the memory limit of the process's cgroup on to the node and to Go's garbage collector.
func (c *serveCmd) fitContainer(parsed *kong.Context) {
	limit, err := memlimit.FromCgroup()
	if err != nil {
		c.Logger.Debug("no memory limit is known", "reason", err)
		return
	}
	c.setMemoryLimit(parsed, int64(limit))
	if heap := c.HeapLimit(); heap > 0 && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetMemoryLimit(heap)
	}
}

// heapFloorBytes is how much further the heap grows between two garbage collections. A higher value saves little more
// CPU time. A node takes that much more memory, and up to 30 MiB besides, because Go also returns free pages later.
const heapFloorBytes = 56 << 20

// heapFloor returns a slice that makes garbage collections rarer while it is reachable. The store's caches lie outside
// Go's heap, so the live heap is small, and the collector would run every few bulk requests. The collector counts the
// slice as live, but nothing touches it, so the slice itself takes no memory. It is nil if the operator tunes the
// collector, or if the node's limit or the machine's memory, both in bytes, is small.
func heapFloor(limit, machine int64) []byte {
	isSmall := func(memory int64) bool { return node.Config{MemoryLimit: memory}.HeapLimit() > 0 }
	if os.Getenv("GOGC") != "" || os.Getenv("GOMEMLIMIT") != "" || isSmall(limit) || isSmall(machine) {
		return nil
	}
	return make([]byte, heapFloorBytes)
}

// machineMemory returns the machine's memory in bytes, or 0 if it is unknown.
func machineMemory() int64 {
	total, err := memlimit.FromSystem()
	if err != nil {
		return 0
	}
	return int64(total)
}

// setMemoryLimit sets the node's limit, and lets the node choose the sizes that the operator has not given.
func (c *serveCmd) setMemoryLimit(parsed *kong.Context, limit int64) {
	c.MemoryLimit = limit
	sizes := map[string]*int64{"max-body": &c.Limits.Body, "max-bodies-in-flight": &c.Limits.BodiesInFlight}
	for _, flag := range parsed.Flags() {
		if size := sizes[flag.Name]; size != nil && !isFlagGiven(parsed, flag) {
			*size = 0
		}
		if flag.Name == "max-connections" && !isFlagGiven(parsed, flag) {
			c.Limits.Connections = 0
		}
	}
}

// isFlagGiven reports whether the command line, the configuration file or the environment sets a flag.
func isFlagGiven(parsed *kong.Context, flag *kong.Flag) bool {
	return slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag == flag }) ||
		slices.ContainsFunc(flag.Envs, func(name string) bool { return os.Getenv(name) != "" })
}
