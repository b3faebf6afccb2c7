package disk

import (
	"bufio"
	"errors"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// tableWriteBytes is the size of a write to a table file. Pebble writes 4 KiB at a time, and the kernel's cost per
// call is then higher than that of the copy.
const tableWriteBytes = 256 << 10

// bufferedFile is a new table file, which Pebble only appends to, syncs and closes.
type bufferedFile struct {
	vfs.File
	buffer *bufio.Writer
}

func newBufferedFile(file vfs.File) *bufferedFile {
	return &bufferedFile{File: file, buffer: bufio.NewWriterSize(file, tableWriteBytes)}
}

func (f *bufferedFile) Write(b []byte) (int, error) { return f.buffer.Write(b) }

func (f *bufferedFile) Sync() error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return f.File.Sync()
}

func (f *bufferedFile) SyncData() error {
	if err := f.buffer.Flush(); err != nil {
		return err
	}
	return f.File.SyncData()
}

func (f *bufferedFile) SyncTo(length int64) (fullSync bool, err error) {
	if err := f.buffer.Flush(); err != nil {
		return false, err
	}
	return f.File.SyncTo(length)
}

func (f *bufferedFile) Close() error { return errors.Join(f.buffer.Flush(), f.File.Close()) }
