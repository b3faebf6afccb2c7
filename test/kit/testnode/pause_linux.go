package testnode

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// Pause stops the process until it gets SIGCONT. It signals every thread: Linux may give a signal for the process to
// a thread that waits for a frozen disk, and the other threads then keep running.
func (p *Process) Pause() error {
	threads, err := os.ReadDir(fmt.Sprintf("/proc/%d/task", p.Process.Pid))
	if err != nil {
		return err
	}
	for _, thread := range threads {
		id, err := strconv.Atoi(thread.Name())
		if err == nil {
			err = syscall.Tgkill(p.Process.Pid, id, syscall.SIGSTOP)
		}
		if err != nil && !errors.Is(err, syscall.ESRCH) { // a thread may have ended
			return err
		}
	}
	return nil
}
