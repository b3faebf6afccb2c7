package health

import (
	"os"

	"golang.org/x/sys/unix"
)

// allocate reserves disk blocks for the first size bytes of a file.
func allocate(f *os.File, size int64) error {
	for {
		if err := unix.Fallocate(int(f.Fd()), 0, 0, size); err != unix.EINTR {
			return err
		}
	}
}
