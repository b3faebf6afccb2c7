package originals

import (
	"os"

	"golang.org/x/sys/unix"
)

func dropCache(file *os.File) {
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED) // only a hint, which a file system may refuse
}
