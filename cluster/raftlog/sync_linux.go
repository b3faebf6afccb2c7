package raftlog

import (
	"errors"
	"os"
	"syscall"
)

// syncData makes the content of a file durable. It leaves out the modification time, which would cost a second write.
func syncData(f *os.File) error {
	for {
		if err := syscall.Fdatasync(int(f.Fd())); !errors.Is(err, syscall.EINTR) {
			return err
		}
	}
}
