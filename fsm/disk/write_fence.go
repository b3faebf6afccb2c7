package disk

import (
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// errFenced is the error of every write after Fence.Raise has stopped all writes.
var errFenced = errors.New("the store has failed: nothing more is written")

// RetryPause is the delay that slows Pebble's retries. Pebble retries a failed flush or compaction at
// once and forever.
const RetryPause = 10 * time.Millisecond

// Fence is a file system that refuses all writes once Raise has been called. If Pebble cannot tell whether its
// manifest reached the disk, it expects the process to end at once. Until the node has shut down, the Fence
// keeps Pebble from writing another manifest, and from removing files that the manifest on disk still refers to.
type Fence struct {
	vfs.FS
	raised *atomic.Bool
	// syncFailed, if set, receives the error from syncing a folder. The error is then not returned to the
	// caller, because Pebble would panic.
	syncFailed func(error)
}

// NewFence returns a file system that passes writes to fs until its Raise method is called, and refuses all writes
// afterwards.
func NewFence(fs vfs.FS) *Fence { return &Fence{FS: fs, raised: &atomic.Bool{}} }

// ForPebble returns a Fence that stops writes together with f. It passes the errors of syncing a folder to
// syncFailed instead of returning them, because Pebble would panic. syncFailed must call Raise.
func (f *Fence) ForPebble(syncFailed func(error)) *Fence {
	return &Fence{FS: f.FS, raised: f.raised, syncFailed: syncFailed}
}

// Raise stops all writes permanently.
func (f *Fence) Raise() { f.raised.Store(true) }

// Raised reports whether writes are stopped.
func (f *Fence) Raised() bool { return f.raised.Load() }

func (f *Fence) checkLowered() error {
	if f.Raised() {
		return errFenced
	}
	return nil
}

func (f *Fence) wrapFile(file vfs.File, err error) (vfs.File, error) {
	if err != nil {
		return nil, err
	}
	return &fencedFile{File: file, fence: f}, nil
}

// Unwrap implements vfs.FS.
func (f *Fence) Unwrap() vfs.FS { return f.FS }

// GetDiskUsage implements vfs.FS. Once writes are stopped, it sleeps for RetryPause to slow Pebble's retries:
// Pebble calls it after each flush and compaction, without holding its lock.
func (f *Fence) GetDiskUsage(path string) (vfs.DiskUsage, error) {
	if f.Raised() {
		time.Sleep(RetryPause) //nolint:forbidigo // nothing of the state comes from it
	}
	return f.FS.GetDiskUsage(path)
}

// Create implements vfs.FS.
func (f *Fence) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.checkLowered(); err != nil {
		return nil, err
	}
	return f.wrapFile(f.FS.Create(name, category))
}

// OpenReadWrite implements vfs.FS.
func (f *Fence) OpenReadWrite(name string, category vfs.DiskWriteCategory, o ...vfs.OpenOption) (vfs.File, error) {
	if err := f.checkLowered(); err != nil {
		return nil, err
	}
	return f.wrapFile(f.FS.OpenReadWrite(name, category, o...))
}

// ReuseForWrite implements vfs.FS.
func (f *Fence) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	if err := f.checkLowered(); err != nil {
		return nil, err
	}
	return f.wrapFile(f.FS.ReuseForWrite(oldname, newname, category))
}

// OpenDir implements vfs.FS.
func (f *Fence) OpenDir(name string) (vfs.File, error) {
	dir, err := f.FS.OpenDir(name)
	if err != nil {
		return nil, err
	}
	return &fencedDir{File: dir, fence: f}, nil
}

// Link implements vfs.FS.
func (f *Fence) Link(oldname, newname string) error {
	return f.unlessRaised(func() error { return f.FS.Link(oldname, newname) })
}

// Remove implements vfs.FS.
func (f *Fence) Remove(name string) error {
	return f.unlessRaised(func() error { return f.FS.Remove(name) })
}

// RemoveAll implements vfs.FS.
func (f *Fence) RemoveAll(name string) error {
	return f.unlessRaised(func() error { return f.FS.RemoveAll(name) })
}

// Rename implements vfs.FS.
func (f *Fence) Rename(oldname, newname string) error {
	return f.unlessRaised(func() error { return f.FS.Rename(oldname, newname) })
}

// MkdirAll implements vfs.FS.
func (f *Fence) MkdirAll(dir string, perm os.FileMode) error {
	return f.unlessRaised(func() error { return f.FS.MkdirAll(dir, perm) })
}

func (f *Fence) unlessRaised(change func() error) error {
	if err := f.checkLowered(); err != nil {
		return err
	}
	return change()
}

type fencedFile struct {
	vfs.File
	fence *Fence
}

func (f *fencedFile) Write(b []byte) (int, error) {
	if err := f.fence.checkLowered(); err != nil {
		return 0, err
	}
	return f.File.Write(b)
}

func (f *fencedFile) WriteAt(b []byte, offset int64) (int, error) {
	if err := f.fence.checkLowered(); err != nil {
		return 0, err
	}
	return f.File.WriteAt(b, offset)
}

func (f *fencedFile) Sync() error { return f.fence.unlessRaised(f.File.Sync) }

func (f *fencedFile) SyncData() error { return f.fence.unlessRaised(f.File.SyncData) }

func (f *fencedFile) SyncTo(length int64) (fullSync bool, err error) {
	if err := f.fence.checkLowered(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

type fencedDir struct {
	vfs.File
	fence *Fence
}

func (d *fencedDir) Sync() error {
	err := d.fence.unlessRaised(d.File.Sync)
	if err != nil && d.fence.syncFailed != nil {
		d.fence.syncFailed(err)
		return nil
	}
	return err
}
