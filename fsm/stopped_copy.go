package fsm

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// copyDir is the state folder of a copy in memory.
const copyDir = "/state"

// OpenCopy returns a machine that starts from the stopped state, and keeps all its changes in memory. Use it to apply
// the log entries that the node had not flushed, without a change to its folder. Close the machine before s.
func (s *Stopped) OpenCopy() (*Machine, error) {
	fs := borrowedTables{FS: vfs.NewMem(), disk: s.folder.fs, tables: map[string]string{}}
	if err := fs.copyStore(s.folder); err != nil {
		return nil, fmt.Errorf("copy the state in %s: %w", s.folder.dir, halt.Classify(err))
	}
	return Open(Config{Dir: copyDir, fs: fs, noCompactions: true})
}

// borrowedTables is a file system in memory that reads a store's tables from the disk. Pebble never changes a table.
type borrowedTables struct {
	vfs.FS
	disk   vfs.FS
	tables map[string]string // paths on the disk, by path in memory
}

// copyStore copies the small files of a folder's live store, and creates an empty placeholder for each table.
func (b borrowedTables) copyStore(from *folder) error {
	store := filepath.Join(copyDir, from.current)
	if err := b.MkdirAll(store, disk.FolderMode); err != nil {
		return err
	}
	if err := disk.WriteFile(b.FS, filepath.Join(copyDir, currentFile), []byte(from.current+"\n")); err != nil {
		return err
	}

	names, err := b.disk.List(from.path(from.current))
	if err != nil {
		return err
	}
	for _, name := range names {
		source, target := filepath.Join(from.path(from.current), name), filepath.Join(store, name)
		if strings.HasSuffix(name, tableSuffix) {
			b.tables[target] = source
			err = disk.WriteFile(b.FS, target, nil)
		} else {
			err = vfs.CopyAcrossFS(b.disk, source, b.FS, target)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// Open implements vfs.FS.
func (b borrowedTables) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	if source, borrowed := b.sourceOf(name); borrowed {
		return b.disk.Open(source, options...)
	}
	return b.FS.Open(name, options...)
}

// Stat implements vfs.FS.
func (b borrowedTables) Stat(name string) (vfs.FileInfo, error) {
	if source, borrowed := b.sourceOf(name); borrowed {
		return b.disk.Stat(source)
	}
	return b.FS.Stat(name)
}

// sourceOf returns the path on the disk of a table whose placeholder was neither removed nor replaced.
func (b borrowedTables) sourceOf(name string) (source string, borrowed bool) {
	if source, borrowed = b.tables[name]; !borrowed {
		return "", false
	}
	info, err := b.FS.Stat(name)
	return source, err == nil && info.Size() == 0
}
