package cli

import (
	"bufio"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
)

// Spool reads a list to its end, and then yields its items. It buffers a long list in a temporary file. Use it for a
// command that spends much time on each item, because a node aborts a response that is read too slowly.
// T must have exported fields.
func Spool[T any](items iter.Seq2[T, error]) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		if err := spoolAndYield(items, yield); err != nil {
			var none T
			yield(none, err)
		}
	}
}

// maxInMemory is the maximum number of items held in memory without a file.
const maxInMemory = 10_000

func spoolAndYield[T any](items iter.Seq2[T, error], yield func(T, error) bool) error {
	var (
		first []T
		rest  tempFile
	)
	defer rest.close()
	for item, err := range items {
		if err != nil {
			return err
		}
		if len(first) < maxInMemory {
			first = append(first, item)
		} else if err := rest.write(&item); err != nil {
			return explainFileError(err)
		}
	}
	decoder, err := rest.rewind()
	if err != nil {
		return explainFileError(err)
	}
	for _, item := range first {
		if !yield(item, nil) {
			return nil
		}
	}
	for range rest.items {
		var item T
		if err := decoder.Decode(&item); err != nil {
			return explainFileError(err)
		}
		if !yield(item, nil) {
			break
		}
	}
	return nil
}

func explainFileError(err error) error {
	return fmt.Errorf("keep a long list in a temporary file; TMPDIR names another folder: %w", err)
}

// tempFile holds gob-encoded items. The first write creates the file.
type tempFile struct {
	disk    *os.File
	buffer  *bufio.Writer
	encoder *gob.Encoder
	items   int
}

func (f *tempFile) write(item any) (err error) {
	if f.disk == nil {
		if f.disk, err = os.CreateTemp("", ".dapple-*.part"); err != nil {
			return err
		}
		// Unlink the open file now, so that a killed process leaves no temporary file behind. That fails on
		// Windows, where the file is removed when it is closed.
		_ = os.Remove(f.disk.Name())
		f.buffer = bufio.NewWriter(f.disk)
		f.encoder = gob.NewEncoder(f.buffer)
	}
	f.items++
	return f.encoder.Encode(item)
}

func (f *tempFile) rewind() (decoder *gob.Decoder, err error) {
	if f.disk != nil {
		flushed := f.buffer.Flush()
		_, err = f.disk.Seek(0, io.SeekStart)
		decoder, err = gob.NewDecoder(f.disk), errors.Join(flushed, err)
	}
	return decoder, err
}

func (f *tempFile) close() {
	if f.disk != nil {
		_ = f.disk.Close()
		_ = os.Remove(f.disk.Name())
	}
}
