package raftlog

import (
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// The functions in this file take a path, and follow it wherever it leads. A node uses a pinned folder instead.

// Open is like OpenIn for the folder at a path.
func Open(dir string, seconds prometheus.Observer) (*Store, error) {
	return OpenIn(pinned.Unchecked(dir), seconds)
}

// OpenRemains is like OpenRemainsIn for the folder at a path.
func OpenRemains(dir string, seconds prometheus.Observer) (*Store, error) {
	return OpenRemainsIn(pinned.Unchecked(dir), seconds)
}

// SkipEntry is like SkipEntryIn for the folder at a path.
func SkipEntry(dataDir string, index uint64, digest string) error {
	return SkipEntryIn(pinned.Unchecked(dataDir), index, digest)
}

// ReadEntry is like ReadEntryIn for the folder at a path.
func ReadEntry(dataDir string, index uint64) (e StoredEntry, err error) {
	return ReadEntryIn(pinned.Unchecked(dataDir), index)
}

// WriteFile is like WriteFileIn for the file at a path.
func WriteFile(path string, content any) error {
	return WriteFileIn(pinned.Unchecked(filepath.Dir(path)), filepath.Base(path), content)
}

// Remove removes the file of a store that is closed.
func Remove(dir string) error {
	folder := pinned.Unchecked(dir)
	if err := folder.Remove(folder.Path(FileName)); err != nil {
		return err
	}
	return folder.Sync()
}

// SyncDir calls fsync on a folder, so that the creation, renaming and deletion of its files survive a crash.
func SyncDir(dir string) error { return pinned.Unchecked(dir).Sync() }
