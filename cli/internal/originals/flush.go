package originals

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"
)

// FlushToDisk writes the data of a file that is open for reading to its disk. On Linux, the next read then comes from
// the disk, and not from memory.
func FlushToDisk(file *os.File) error {
	if runtime.GOOS == "windows" { // it syncs only files that are open for writing
		return nil
	}
	// A file system that is read-only, or knows no sync, has nothing to write.
	if err := file.Sync(); err != nil && !errors.Is(err, syscall.EROFS) && !errors.Is(err, syscall.EINVAL) && !errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("it cannot be written to its disk: %w", err)
	}
	dropCache(file)
	return nil
}
