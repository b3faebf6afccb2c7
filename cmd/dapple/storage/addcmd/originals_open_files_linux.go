package addcmd

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// askKernel finds out whether any other program on this host has a file open or mapped: Linux then refuses a write
// lease. Only the file's owner and root may ask.
func askKernel(file *os.File) (open, known bool) {
	var disk unix.Statfs_t
	if unix.Fstatfs(int(file.Fd()), &disk) != nil {
		return false, false
	}
	switch uint32(disk.Type) {
	case unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC: // these also refuse leases on closed files
		return false, false
	}
	_, err := unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_WRLCK)
	if err == nil {
		_, _ = unix.FcntlInt(file.Fd(), unix.F_SETLEASE, unix.F_UNLCK) // closing the file ends the lease too
		return false, true
	}
	return true, errors.Is(err, unix.EAGAIN)
}
