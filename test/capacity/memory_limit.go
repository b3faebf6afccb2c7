package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

const cgroups = "/sys/fs/cgroup"

// limitMemory makes a command start in a cgroup of its own with so many MiB, or leaves it as it is for 0. Call release
// after the process has ended, also if there was an error.
func limitMemory(cmd *exec.Cmd, mib int64) (release func() error, err error) {
	release = func() error { return nil }
	if mib == 0 {
		return release, nil
	}
	own, err := os.ReadFile("/proc/self/cgroup")
	if err != nil {
		return release, err
	}
	parent, limit := memoryCgroup(string(own))
	group, err := os.MkdirTemp(parent, "dapple-capacity-")
	if err != nil {
		return release, fmt.Errorf("--memory needs a cgroup: %w", err)
	}
	// A node reads its limit when it starts, so a shell enters the cgroup first.
	cmd.Path, cmd.Args = "/bin/sh", append([]string{"sh", "-c", `echo $$ >"$0/cgroup.procs" && exec "$@"`, group}, cmd.Args...)
	return func() error { return os.Remove(group) }, os.WriteFile(filepath.Join(group, limit), strconv.AppendInt(nil, mib<<20, 10), 0o644)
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
