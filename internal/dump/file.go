package dump

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/zstd"

	"github.com/dapple-catalogue/dapple/internal/durable"
)

// File extensions that select a format other than plain text.
const (
	endingGzip = ".gz"
	endingZstd = ".zst"
	// EndingParquet is the file extension of Parquet files. They can hold only replica dumps, and can be
	// written but not read.
	EndingParquet = ".parquet"
)

const (
	fileBuffer = 64 << 10
	// zstdWindow bounds the memory of a zstd writer. It is small, because splitting a dump into one file per RSE
	// keeps a writer open for each RSE.
	zstdWindow = 512 << 10
	// partSuffix is the suffix of a file's name while it is being written.
	partSuffix = ".part"
)

// Open opens a file for reading, and returns its decompressed text. If the name ends in .gz or .zst, the file must
// be compressed in that format.
func Open(name string) (io.ReadCloser, error) {
	file, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	unpacked, err := Unpack(name, file)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", name, err), file.Close())
	}
	return unpacked, nil
}

// File is a file that is being written. It appears under its name when Close succeeds.
type File struct {
	name   string
	file   *os.File
	buffer *bufio.Writer
	// pack compresses the data or converts it to Parquet. It is nil if the file is plain text.
	pack io.WriteCloser
	err  error // the error of a failed write
}

// Create starts writing a file, which is compressed if its name ends in .gz or .zst. If the name ends in
// .parquet, the lines of a replica dump become rows of a Parquet file. The caller must call Close or Discard.
// Create replaces only regular files, never a device.
func Create(name string) (*File, error) {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("cannot write %s: it is not a regular file", name)
	}
	file, err := os.Create(name + partSuffix)
	if err != nil {
		return nil, err
	}
	f := &File{name: name, file: file, buffer: bufio.NewWriterSize(file, fileBuffer)}
	switch {
	case strings.HasSuffix(name, endingGzip):
		f.pack, err = gzip.NewWriterLevel(f.buffer, gzip.BestSpeed)
	case strings.HasSuffix(name, endingZstd):
		f.pack, err = zstd.NewWriter(f.buffer, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest),
			zstd.WithWindowSize(zstdWindow), zstd.WithLowerEncoderMem(true), zstd.WithZeroFrames(true))
	case strings.HasSuffix(name, EndingParquet):
		f.pack = newParquetWriter(f.buffer)
	}
	if err != nil {
		f.Discard()
		return nil, err
	}
	return f, nil
}

func (f *File) Write(b []byte) (n int, err error) {
	if f.pack != nil {
		n, err = f.pack.Write(b)
	} else {
		n, err = f.buffer.Write(b)
	}
	f.err = errors.Join(f.err, err)
	return n, err
}

// Close completes the file and syncs it to disk. If the file cannot be written, nothing is left of
// it, and an older file of that name stays.
func (f *File) Close() error {
	err := f.err
	if f.pack != nil {
		err = errors.Join(err, f.pack.Close())
	}
	if err = errors.Join(err, f.buffer.Flush()); err != nil {
		f.Discard()
		return err
	}
	return durable.Replace(f.file, f.name)
}

// Discard closes and deletes the unfinished file. An older file with the final name stays.
func (f *File) Discard() {
	_ = f.file.Close()
	_ = os.Remove(f.file.Name())
}

// Save copies everything from a reader into a new file, in the format that the name's extension selects. The file
// appears under its name only when it is complete.
func Save(from io.Reader, name string) error {
	f, err := Create(name)
	if err != nil {
		return err
	}
	if _, err := io.Copy(f, from); err != nil {
		f.Discard()
		return err
	}
	return f.Close()
}
