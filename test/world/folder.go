package world

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing/synctest"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// folder is the data folder of a node. Raft's log and the node's small files are real files in dir.
// The state has the same path on a simulated disk.
type folder struct {
	dir   string
	state *vfs.MemFS
}

// newDir returns a path that no folder has had.
func (w *world) newDir() string {
	w.dirs++
	return filepath.Join(w.dir, fmt.Sprint("folder", w.dirs))
}

// emptyFolder returns the folder of a new disk.
func (w *world) emptyFolder() folder {
	f := folder{dir: w.newDir(), state: vfs.NewCrashableMem()}
	w.must(errors.Join(f.state.MkdirAll(f.dir, 0o700), syncFolders(f.state, f.dir)))
	return f
}

// copyFolder returns a copy that has kept per cent of what the state has not synced. Nothing else
// runs meanwhile, so the copy is of one moment.
func (w *world) copyFolder(from folder, kept int) folder {
	synctest.Wait()
	to := folder{dir: w.newDir(), state: from.state.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: kept, RNG: w.rand})}
	w.must(errors.Join(os.CopyFS(to.dir, os.DirFS(from.dir)), to.state.Rename(from.dir, to.dir), syncFolders(to.state, to.dir)))
	return to
}

// syncFolders syncs the folders above a path, and the one that it names.
func syncFolders(fs vfs.FS, path string) error {
	for {
		dir, err := fs.OpenDir(path)
		if err != nil {
			return err
		}
		if err := errors.Join(dir.Sync(), dir.Close()); err != nil {
			return err
		}
		if path == filepath.Dir(path) {
			return nil
		}
		path = filepath.Dir(path)
	}
}
