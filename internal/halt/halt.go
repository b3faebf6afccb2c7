// Package halt names the causes for which a node refuses to start or stops, if they need different
// remedies.
//
// Each cause has a row in the exit codes of cmd/dapple/program and in docs/reference/exit-codes.md. Errors carry their
// cause in the chain, so any layer can wrap them.
package halt

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"
)

// The causes for which a node refuses to start or stops. Test an error for one with errors.Is.
var (
	// ErrDiskFull is returned if the file system of the data folder has no free space. The data are
	// intact.
	ErrDiskFull = errors.New("the disk is full")
	// ErrInUse is returned if another process holds the data folder. The data are intact.
	ErrInUse = errors.New("the data folder is in use by another process")
	// ErrPermission is returned if the process may not read, write or protect the data folder.
	ErrPermission = errors.New("the data folder is not accessible")
	// ErrLogDamaged is returned if Raft's log, raft.db, is torn or has a corrupt page.
	ErrLogDamaged = errors.New("raft's log is damaged")
	// ErrStoreDamaged is returned if a file of the store in state/ is missing or corrupt.
	ErrStoreDamaged = errors.New("the store of the state is damaged")
	// ErrFolderIncomplete is returned if a part of the data folder was lost or replaced.
	ErrFolderIncomplete = errors.New("the data folder is incomplete")
	// ErrDiverged is returned if this node has log entries that the cluster has lost or replaced. Its
	// folder may have the only copy of them.
	ErrDiverged = errors.New("this node has entries that the cluster has lost")
	// ErrRolledBack is returned if a part of the data folder is an older copy: another member has
	// seen this node in a later state.
	ErrRolledBack = errors.New("the data folder is an older copy")
	// ErrDuplicate is returned if a process with a copy of the data folder runs as this node elsewhere.
	ErrDuplicate = errors.New("this node is running elsewhere")
	// ErrReplaced is returned if the cluster was recovered from another member and continues
	// without this one. Its folder may have writes that the recovered cluster has lost.
	ErrReplaced = errors.New("the cluster was recovered without this node")
	// ErrRemoved is returned if the cluster no longer has this node as a member. The data folder is of no more use.
	ErrRemoved = errors.New("this node is no longer a member of its cluster")
)

// SwapError is returned if the path of a locked folder leads to another folder, or to none. Both folders may be
// intact. It counts as ErrFolderIncomplete, and explains any other error of the process that comes with it.
type SwapError struct {
	Path      string
	IsMissing bool
}

func (e *SwapError) Error() string {
	if e.IsMissing {
		return e.Path + " was deleted, moved or hidden by a mount while it was in use"
	}
	return e.Path + " was replaced by another folder while it was in use, through a mount, an unmount, a rename or a changed link"
}

// Unwrap returns ErrFolderIncomplete.
func (e *SwapError) Unwrap() error { return ErrFolderIncomplete }

// Classify wraps err in ErrDiskFull or ErrPermission if the operating system's error shows that
// cause. It returns any other error unchanged.
func Classify(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.ENOSPC), errors.Is(err, syscall.EDQUOT):
		return addCause(ErrDiskFull, err)
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		return addCause(ErrPermission, err)
	}
	return err
}

// ExplainReadOnly adds advice to an error that comes from a read-only file system. It returns any other error
// unchanged.
func ExplainReadOnly(err error) error {
	if !errors.Is(err, syscall.EROFS) {
		return err
	}
	return fmt.Errorf("%w (under systemd, add the folder to ReadWritePaths= of the unit; elsewhere, check its mount)", err)
}

// IsShortage reports whether err comes from a lack of file descriptors or kernel memory. Such an error says nothing
// about the data or the settings, and a later attempt can succeed.
func IsShortage(err error) bool {
	return errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM) || errors.Is(err, syscall.ENOBUFS)
}

// Damaged marks err as data corruption by wrapping it in damage, a sentinel such as ErrLogDamaged. It does not do
// so if the operating system's error shows another cause, such as a full disk or too many open files. A missing
// file and an I/O error count as damage.
func Damaged(damage, err error) error {
	if known := Classify(err); known == nil || errors.Is(known, ErrDiskFull) || errors.Is(known, ErrPermission) {
		return known
	}
	if number, ok := errors.AsType[syscall.Errno](err); ok && number != syscall.ENOENT && number != syscall.EIO {
		return err
	}
	return addCause(damage, err)
}

func addCause(cause, err error) error {
	if errors.Is(err, cause) {
		return err
	}
	return fmt.Errorf("%w: %w", cause, err)
}
