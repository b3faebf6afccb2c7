package storage

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// backupFolder is a Place that keeps backups in a folder of a file system.
type backupFolder string

// temporary is the suffix of a file that is being written.
const temporary = ".tmp"

// staleAfter is the age at which a temporary file is assumed to be left over from a killed process.
const staleAfter = 24 * time.Hour

// Put implements Place. Only the owner can read the file, because a backup contains secrets. A missing folder is an
// error: it may be on an unmounted network share, and the backups would fill the node's own disk instead.
func (f backupFolder) Put(ctx context.Context, name string, write func(w io.Writer) error) error {
	if err := CheckFolder(string(f)); err != nil {
		return err
	}
	f.removeStale()
	root, err := os.OpenRoot(string(f))
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }() // a folder handle has nothing to flush
	part := "." + name + "." + rand.Text() + temporary
	err = replaceFile(fencedRoot{outer: &Root{Root: root}}, part, 0o600, func(file *os.File) error { return write(file) }, func() error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return root.Rename(part, name)
	})
	if err != nil {
		return err
	}
	dir, err := root.Open(".")
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close()) // makes the new name durable
}

// removeStale deletes the temporary files that killed processes have left. It ignores errors: the files only take
// space.
func (f backupFolder) removeStale() {
	left, _ := filepath.Glob(filepath.Join(string(f), ".*"+suffix+".*"+temporary))
	parts, _ := filepath.Glob(filepath.Join(string(f), ".dapple-*"+temporary)) // temporary files of the archived log
	for _, path := range append(left, parts...) {
		if info, err := os.Stat(path); err == nil && time.Since(info.ModTime()) > staleAfter {
			_ = os.Remove(path)
		}
	}
}

func (f backupFolder) Open(_ context.Context, name string) (io.ReadCloser, error) {
	return os.Open(f.Locate(name))
}

// List implements Place. A folder that does not exist is empty.
func (f backupFolder) List(context.Context) (names []string, err error) {
	entries, err := os.ReadDir(string(f))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, entry := range entries {
		if !strings.HasSuffix(entry.Name(), temporary) {
			names = append(names, entry.Name())
		}
	}
	return names, err
}

func (f backupFolder) Delete(_ context.Context, name string) error { return os.Remove(f.Locate(name)) }

func (f backupFolder) Locate(name string) string { return filepath.Join(string(f), name) }
