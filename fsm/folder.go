package fsm

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// The state folder holds numbered folders of stores (Pebble databases) and checkpoints, a lock, and
// a pointer that names the live store. Replacing the pointer by rename makes another store live.
// After a crash, all other stores are removed.
const (
	currentFile      = "CURRENT"
	currentTemporary = "CURRENT.tmp"
	storePrefix      = "store-"
	checkpointPrefix = "checkpoint-"
	firstStore       = storePrefix + "1"
	maxPointerBytes  = 64
)

type folder struct {
	fs      vfs.FS
	dir     string
	lock    io.Closer
	current string // name of the live store's folder

	mu   sync.Mutex
	last int // highest number used so far in the folder name of a Pebble store or checkpoint
}

// openFolder locks the state folder, finds the live store (the Pebble database in use) and removes everything else.
// It returns halt.ErrInUse if the folder is open elsewhere, and halt.ErrStoreDamaged if the pointer file, which
// holds the live store's name, names no store.
func openFolder(fs vfs.FS, dir string) (*folder, error) {
	if err := fs.MkdirAll(dir, disk.FolderMode); err != nil {
		return nil, err
	}
	if err := disk.SyncDir(fs, fs.PathDir(dir)); err != nil { // sync the parent, or a crash may lose the new folder
		return nil, err
	}
	lock, err := fs.Lock(fs.PathJoin(dir, disk.LockFile))
	if err != nil {
		return nil, lockError(err)
	}
	f := &folder{fs: fs, dir: dir, lock: lock}
	if err := f.recoverFolder(); err != nil {
		return nil, errors.Join(err, f.close())
	}
	return f, nil
}

// lockError classifies an error from locking the state folder. It returns halt.ErrInUse if another process holds
// the lock (EAGAIN or EACCES), or if this process does (Pebble's error then has no errno).
func lockError(err error) error {
	var file *os.PathError
	var number syscall.Errno
	switch {
	case errors.As(err, &file): // the lock file cannot be opened
		return halt.Classify(err)
	case errors.As(err, &number) && number != syscall.EAGAIN && number != syscall.EACCES:
		return halt.Classify(fmt.Errorf("lock: %w", err))
	}
	return fmt.Errorf("%w: %w", halt.ErrInUse, err)
}

// recoverFolder reads the pointer file, which names the live store, or creates that file in a new state folder. It
// removes leftover stores and checkpoints.
func (f *folder) recoverFolder() error {
	names, err := f.fs.List(f.dir)
	if err != nil {
		return err
	}
	if err := f.findLive(names); err != nil {
		return err
	}
	if f.current == "" {
		if err := f.writePointer(firstStore); err != nil {
			return err
		}
		f.last = 1
	}
	return f.removeLeftovers(names)
}

// findLive reads the name of the live store (the database in use) from the state folder's pointer file. A new
// folder has no live store. findLive changes nothing on disk.
func (f *folder) findLive(names []string) error {
	pointer, err := disk.ReadFile(f.fs, f.path(currentFile), maxPointerBytes)
	if errors.Is(err, os.ErrNotExist) {
		// The pointer file is written before the first store is created. If a store exists, the pointer file
		// was lost.
		for _, name := range names {
			if strings.HasPrefix(name, storePrefix) {
				return fmt.Errorf("%w: %s exists and the file %s does not", halt.ErrStoreDamaged, name, currentFile)
			}
		}
		return nil
	}
	if err != nil {
		return err
	}
	live := strings.TrimSuffix(pointer, "\n")
	number, err := strconv.Atoi(strings.TrimPrefix(live, storePrefix))
	if err != nil || !strings.HasPrefix(live, storePrefix) || number < 1 {
		return fmt.Errorf("%w: %s names no store: %q", halt.ErrStoreDamaged, currentFile, live)
	}
	f.current, f.last = live, number
	return f.checkLive(names)
}

// checkLive returns an error if the folder of the live store (the Pebble database in use) is missing. A pointer
// file holds that folder's name. A node's first store may be missing, because it alone is created after the pointer
// file is written.
func (f *folder) checkLive(names []string) error {
	if slices.Contains(names, f.current) {
		return nil
	}
	for _, name := range names {
		if strings.HasPrefix(name, storePrefix) || f.current != firstStore {
			return fmt.Errorf("%w: %s names %s, which does not exist", halt.ErrStoreDamaged, currentFile, f.current)
		}
	}
	return nil
}

func (f *folder) removeLeftovers(names []string) error {
	for _, name := range names {
		rubbish := name == currentTemporary || strings.HasPrefix(name, checkpointPrefix) ||
			strings.HasPrefix(name, storePrefix) && name != f.current
		if !rubbish {
			continue
		}
		if err := f.fs.RemoveAll(f.path(name)); err != nil {
			return err
		}
	}
	return disk.SyncDir(f.fs, f.dir)
}

func (f *folder) path(name string) string { return f.fs.PathJoin(f.dir, name) }

func (f *folder) nextName(prefix string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.last++
	return prefix + strconv.Itoa(f.last)
}

// writePointer makes a store the live one, by atomically replacing the file that holds the live store's name. After
// a crash, that file names either the old or the new store.
func (f *folder) writePointer(name string) error {
	temporary := f.path(currentTemporary)
	if err := disk.WriteFile(f.fs, temporary, []byte(name+"\n")); err != nil {
		return err
	}
	if err := f.fs.Rename(temporary, f.path(currentFile)); err != nil {
		return err
	}
	f.current = name
	return disk.SyncDir(f.fs, f.dir)
}

// hasTables reports whether the folder of a Pebble database has data files. If it does, and the database's manifest
// is missing, Pebble must not be allowed to create an empty database there.
func (f *folder) hasTables(name string) (bool, error) {
	files, err := f.fs.List(f.path(name))
	if errors.Is(err, os.ErrNotExist) {
		return false, nil
	}
	return slices.ContainsFunc(files, func(file string) bool { return strings.HasSuffix(file, ".sst") }), err
}

func (f *folder) remove(name string) error { return f.fs.RemoveAll(f.path(name)) }

func (f *folder) close() error { return f.lock.Close() }
