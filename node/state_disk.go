package node

import (
	"errors"
	"io"
	"os"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// stateDisk is Pebble's own file system, with a check of the data folder before each operation by path. It embeds
// nothing, so that a new method of vfs.FS cannot go unchecked.
type stateDisk struct {
	fs     vfs.FS
	folder *pinned.Folder
}

func newStateDisk(folder *pinned.Folder) vfs.FS {
	return stateDisk{fs: disk.Private(vfs.Default), folder: folder}
}

func (d stateDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return pinned.Get(d.folder, func() (vfs.File, error) { return d.fs.Create(name, category) })
}

func (d stateDisk) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	return pinned.Get(d.folder, func() (vfs.File, error) { return d.fs.Open(name, options...) })
}

func (d stateDisk) OpenReadWrite(name string, category vfs.DiskWriteCategory, options ...vfs.OpenOption) (vfs.File, error) {
	return pinned.Get(d.folder, func() (vfs.File, error) { return d.fs.OpenReadWrite(name, category, options...) })
}

func (d stateDisk) OpenDir(name string) (vfs.File, error) {
	return pinned.Get(d.folder, func() (vfs.File, error) { return d.fs.OpenDir(name) })
}

func (d stateDisk) ReuseForWrite(from, to string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return pinned.Get(d.folder, func() (vfs.File, error) { return d.fs.ReuseForWrite(from, to, category) })
}

// Lock makes the lock file private itself, because d.fs would do that by path without a second check.
func (d stateDisk) Lock(name string) (io.Closer, error) {
	lock, err := pinned.Get(d.folder, func() (io.Closer, error) { return vfs.Default.Lock(name) })
	if err != nil {
		return nil, err
	}

	if err := d.folder.MakePrivate(name); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

func (d stateDisk) List(dir string) ([]string, error) {
	return pinned.Get(d.folder, func() ([]string, error) { return d.fs.List(dir) })
}

func (d stateDisk) Stat(name string) (vfs.FileInfo, error) {
	return pinned.Get(d.folder, func() (vfs.FileInfo, error) { return d.fs.Stat(name) })
}

func (d stateDisk) Link(from, to string) error {
	return d.folder.Run(func() error { return d.fs.Link(from, to) })
}

func (d stateDisk) Rename(from, to string) error {
	return d.folder.Run(func() error { return d.fs.Rename(from, to) })
}

func (d stateDisk) Remove(name string) error {
	return d.folder.Run(func() error { return d.fs.Remove(name) })
}

func (d stateDisk) RemoveAll(name string) error {
	return d.folder.Run(func() error { return d.fs.RemoveAll(name) })
}

func (d stateDisk) MkdirAll(dir string, mode os.FileMode) error {
	return d.folder.Run(func() error { return d.fs.MkdirAll(dir, mode) })
}

// The other methods reach no file.

func (d stateDisk) GetDiskUsage(path string) (vfs.DiskUsage, error) { return d.fs.GetDiskUsage(path) }
func (d stateDisk) PathBase(path string) string                     { return d.fs.PathBase(path) }
func (d stateDisk) PathDir(path string) string                      { return d.fs.PathDir(path) }
func (d stateDisk) PathJoin(names ...string) string                 { return d.fs.PathJoin(names...) }
func (d stateDisk) Unwrap() vfs.FS                                  { return d.fs }
