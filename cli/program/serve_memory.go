//go:build !windows

package program

import (
	"os"
	"runtime/debug"
	"slices"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"github.com/alecthomas/kong"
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

// setMemoryLimit sets the node's limit, and lets the node choose the sizes that the operator has not given.
func (c *serveCmd) setMemoryLimit(parsed *kong.Context, limit int64) {
	c.MemoryLimit = limit
	sizes := map[string]*int64{"cache-bytes": &c.CacheBytes, "max-body": &c.Limits.Body, "max-bodies-in-flight": &c.Limits.BodiesInFlight}
	for _, flag := range parsed.Flags() {
		if size := sizes[flag.Name]; size != nil && !isFlagGiven(parsed, flag) {
			*size = 0
		}
	}
}

// isFlagGiven reports whether the command line, the configuration file or the environment sets a flag.
func isFlagGiven(parsed *kong.Context, flag *kong.Flag) bool {
	return slices.ContainsFunc(parsed.Path, func(p *kong.Path) bool { return p.Flag == flag }) ||
		slices.ContainsFunc(flag.Envs, func(name string) bool { return os.Getenv(name) != "" })
}
