package fsm

import (
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/record"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// showsDamage reports whether an error means that a file is changed, cut short, missing or unreadable.
// A lack of space or of file descriptors is not damage.
func showsDamage(err error) bool {
	signs := []error{record.ErrInvalidChunk, record.ErrZeroedChunk, record.ErrUnexpectedEOF, io.ErrUnexpectedEOF, os.ErrNotExist, syscall.EIO}
	return pebble.IsCorruptionError(err) || slices.ContainsFunc(signs, func(sign error) bool { return errors.Is(err, sign) }) ||
		strings.Contains(err.Error(), "object size mismatch") // Pebble has no sentinel for this error
}

// verifyTable compares each block of a Pebble table file (.sst) with its checksum, bypassing the block cache. It
// skips all other kinds of files, because Pebble reads those completely when it opens a store.
func verifyTable(fs vfs.FS, path string) error {
	if !strings.HasSuffix(path, ".sst") {
		return nil
	}
	file, err := fs.Open(path)
	if err != nil {
		return err
	}
	readable, err := sstable.NewSimpleReadable(file)
	if err != nil {
		return errors.Join(err, file.Close())
	}
	table, err := sstable.NewReader(context.Background(), readable, pebble.DefaultOptions().MakeReaderOptions())
	if err != nil {
		return errors.Join(err, readable.Close())
	}
	return errors.Join(verifyBlocks(table), table.Close())
}

func verifyBlocks(table *sstable.Reader) error {
	layout, err := table.Layout()
	if err != nil {
		return err
	}
	// Pebble keeps the values of older versions of keys in separate blocks, which its own ValidateBlockChecksums
	// does not check. Reading such a block verifies its checksum.
	for _, at := range layout.ValueBlock {
		values, err := table.ReadValueBlockExternal(context.Background(), at)
		if err != nil {
			return err
		}
		values.Release()
	}
	return table.ValidateBlockChecksums()
}
