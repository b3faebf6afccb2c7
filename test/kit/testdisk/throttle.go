package testdisk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
)

// Throttle makes a Disk hang for one process, by a cgroup that allows 2 bytes per second. Unlike Freeze, it can stop
// reads too.
type Throttle struct {
	group         string
	reads, writes limit
	// guard lifts the limits and removes the cgroup when its input ends, as it does if this process is killed.
	// Processes that wait for a throttled disk could not be killed.
	guard *exec.Cmd
	input io.Closer
}

// limit is a file of a cgroup, with the lines that make a disk hang and work again.
type limit struct{ file, hang, lift string }

func (l limit) write(line string) error { return os.WriteFile(l.file, []byte(line), 0) }

// Throttle moves a process into a new cgroup, which has no limits yet. It fails if the machine has no controller
// for block devices.
func (d *Disk) Throttle(pid int) (*Throttle, error) {
	out, err := exec.Command("findmnt", "--noheadings", "--output", "MAJ:MIN", "--mountpoint", d.dir).Output()
	if err != nil {
		return nil, fmt.Errorf("find the device of %s: %w", d.dir, err)
	}

	t, err := newThrottle(strings.TrimSpace(string(out)))
	if err != nil {
		return nil, err
	}
	if err := t.startGuard(); err != nil {
		return nil, errors.Join(err, os.Remove(t.group))
	}

	err = errors.Join(t.reads.write(t.reads.lift), os.WriteFile(filepath.Join(t.group, "cgroup.procs"), []byte(strconv.Itoa(pid)), 0))
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// newThrottle creates a cgroup of version 1 if the machine has that controller, and otherwise one of version 2.
func newThrottle(device string) (*Throttle, error) {
	if group, err := os.MkdirTemp("/sys/fs/cgroup/blkio", "dapple-test-"); err == nil {
		return &Throttle{
			group:  group,
			reads:  limit{filepath.Join(group, "blkio.throttle.read_bps_device"), device + " 2", device + " 0"},
			writes: limit{filepath.Join(group, "blkio.throttle.write_bps_device"), device + " 2", device + " 0"},
		}, nil
	}

	group, err := os.MkdirTemp("/sys/fs/cgroup", "dapple-test-")
	if err != nil {
		return nil, err
	}
	file := filepath.Join(group, "io.max")
	if _, err := os.Stat(file); err != nil {
		return nil, errors.Join(err, os.Remove(group))
	}
	return &Throttle{
		group:  group,
		reads:  limit{file, device + " rbps=2", device + " rbps=max"},
		writes: limit{file, device + " wbps=2", device + " wbps=max"},
	}, nil
}

func (t *Throttle) startGuard() (err error) {
	const script = `read _; echo "$2" >"$1"; echo "$4" >"$3"
		for pid in $(cat "$0/cgroup.procs"); do echo "$pid" >"$0/../cgroup.procs"; done; rmdir "$0"`
	t.guard = exec.Command("setsid", "-w", "sh", "-c", script, t.group, t.reads.file, t.reads.lift, t.writes.file, t.writes.lift)
	if t.input, err = t.guard.StdinPipe(); err != nil {
		return err
	}
	return t.guard.Start()
}

// HangReads makes every read wait that the page cache cannot serve.
func (t *Throttle) HangReads() error { return t.reads.write(t.reads.hang) }

// HangWrites makes every sync wait.
func (t *Throttle) HangWrites() error { return t.writes.write(t.writes.hang) }

// Close lets the disk work again, and removes the cgroup.
func (t *Throttle) Close() error { return errors.Join(t.input.Close(), t.guard.Wait()) }
