package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const cgroups = "/sys/fs/cgroup"

// limitMemory returns a command that runs its arguments in a cgroup of their own with so many MiB, or nil for 0. Call
// release after the process has ended, also if there was an error.
func limitMemory(mib int64) (wrapper []string, release func() error, err error) {
	release = func() error { return nil }
	if mib == 0 {
		return nil, release, nil
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return nil, release, err
	}
	parent, limit := memoryCgroup(string(own))
	group, err := os.MkdirTemp(parent, "dapple-capacity-")
	if err != nil {
		return nil, release, fmt.Errorf("--memory needs a cgroup: %w", err)
	}
	// A node reads its limit when it starts, so a shell enters the cgroup first.
	wrapper = []string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group}
	return wrapper, func() error { return os.Remove(group) }, os.WriteFile(filepath.Join(group, limit), strconv.AppendInt(nil, mib<<20, 10), 0o644)
}

// memoryCgroup returns the folder for new cgroups, and the file of their limit, from the text of /proc/self/cgroup.
// In version 2, they are beside the caller's own, because a cgroup with processes cannot have children with limits.
func memoryCgroup(own string) (parent, limit string) {
	for line := range strings.Lines(own) {
		if _, path, found := strings.Cut(strings.TrimSpace(line), ":memory:"); found {
			return filepath.Join(cgroups, "memory", path), "memory.limit_in_bytes"
		}
	}
	_, path, _ := strings.Cut(strings.TrimSpace(own), "0::")
	return filepath.Join(cgroups, filepath.Dir(path)), "memory.max"
}
