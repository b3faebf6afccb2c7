package storage

import (
	"cmp"
	"io/fs"
	"os"
	"path"
	"time"

	"golang.org/x/sys/unix"
)

// useDescriptor calls a function with the descriptor of a file, which stays open meanwhile. A nil file is an error.
func useDescriptor(file *os.File, use func(fd int) error) (failure error) {
	raw, err := file.SyscallConn()
	if err == nil {
		err = raw.Control(func(fd uintptr) { failure = use(int(fd)) })
	}
	return cmp.Or(err, failure)
}

// resolveAtOnce opens a path below the root folder with a single openat2 call, and returns the file descriptor. It
// fails if the path leaves that folder or contains a symbolic link.
func (r *Root) resolveAtOnce(name string, flag int, mode fs.FileMode) (fd int, err error) {
	how := unix.OpenHow{Flags: uint64(flag | unix.O_CLOEXEC), Mode: uint64(mode), Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS}
	err = useDescriptor(r.top, func(top int) (err error) {
		fd, err = unix.Openat2(top, name, &how)
		return err
	})
	return fd, err
}

func (r *Root) openAtOnce(name string, flag int, mode fs.FileMode) (*os.File, error) {
	if flag&os.O_EXCL != 0 { // a newly created file is regular: drop O_NONBLOCK, or package os would try to poll it
		flag &^= unix.O_NONBLOCK
	}
	fd, err := r.resolveAtOnce(name, flag|unix.O_LARGEFILE, mode)
	if err != nil {
		return nil, err
	}
	return os.NewFile(uintptr(fd), path.Join(r.Name(), name)), nil
}

func (r *Root) lookUpAtOnce(name string) error {
	fd, err := r.resolveAtOnce(name, unix.O_PATH, 0)
	if err != nil {
		return err
	}
	return unix.Close(fd)
}

func setModifiedAtOnce(file *os.File, modified time.Time) error {
	spec, err := unix.TimeToTimespec(modified)
	if err != nil {
		return err
	}
	return useDescriptor(file, func(fd int) error {
		return unix.UtimesNanoAt(fd, "", []unix.Timespec{{Nsec: unix.UTIME_OMIT}, spec}, unix.AT_EMPTY_PATH)
	})
}

// dropCache makes the next read of a file come from its disk. It first writes the changed pages, which the kernel would
// not drop. It ignores errors, because not every file system has a cache.
func dropCache(file *os.File) {
	_ = useDescriptor(file, func(fd int) error {
		_ = unix.SyncFileRange(fd, 0, 0, unix.SYNC_FILE_RANGE_WRITE_AND_WAIT)
		return unix.Fadvise(fd, 0, 0, unix.FADV_DONTNEED)
	})
}
