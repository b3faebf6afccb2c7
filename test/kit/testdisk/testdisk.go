// Package testdisk provides real file systems that can be made to hang. It needs root, mkfs.ext4 and fsfreeze.
package testdisk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync/atomic"
)

// Disk is a file system of its own, in a sparse image beside its folder.
type Disk struct {
	dir    string
	frozen atomic.Bool
	// guard thaws and unmounts the file system when its input ends, as it does if this process is killed. Processes
	// that wait for a frozen file system could never be killed.
	guard *exec.Cmd
	input io.Closer
}

// Mount creates a folder, and mounts a new file system there.
func Mount(dir string) (*Disk, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	const script = `truncate -s 4G "$0.image"; mkfs.ext4 -q -N 8192 -E root_owner=0:0 "$0.image"; mount -o loop "$0.image" "$0"`
	if err := run("sh", "-ec", script, dir); err != nil {
		return nil, err
	}
	d := &Disk{dir: dir, guard: exec.Command("setsid", "-w", "sh", "-c", `read _; fsfreeze --unfreeze "$0"; umount --lazy "$0"`, dir)}
	var err error
	if d.input, err = d.guard.StdinPipe(); err == nil {
		err = d.guard.Start()
	}
	if err != nil {
		return nil, errors.Join(err, run("umount", dir))
	}
	return d, nil
}

// Freeze makes every write wait until Thaw.
func (d *Disk) Freeze() error {
	d.frozen.Store(true)
	return run("fsfreeze", "--freeze", d.dir)
}

// Thaw ends a Freeze, if there is one.
func (d *Disk) Thaw() error {
	if !d.frozen.Swap(false) {
		return nil
	}
	return run("fsfreeze", "--unfreeze", d.dir)
}

// Close thaws and unmounts the file system.
func (d *Disk) Close() error { return errors.Join(d.input.Close(), d.guard.Wait()) }

func run(name string, args ...string) error {
	if out, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, out)
	}
	return nil
}
