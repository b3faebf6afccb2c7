package backup

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/klauspost/compress/zstd"
)

// windowBytes is the largest zstd window, and so the most memory, that a backup may require for decompression.
// Dapple writes backups with a window of 4 MiB.
const windowBytes = 64 << 20

// Reader reads the state from a backup, and verifies the whole file as it reads.
type Reader struct {
	Header Header
	// Trailer is set when Read has returned io.EOF.
	Trailer Trailer

	decoder *zstd.Decoder
	source  *sealReader
	left    int64 // bytes of the catalogue state in the backup that are still unread
	err     error
}

// NewReader reads the header of a backup. Reads fail once ctx is done. The caller must call Close.
func NewReader(ctx context.Context, r io.Reader) (*Reader, error) {
	buffered := bufio.NewReaderSize(contextReader{ctx, r}, 256<<10)
	first, err := buffered.Peek(len(magic))
	switch {
	case err != nil && !errors.Is(err, io.EOF):
		return nil, err
	case string(first) != magic[:len(first)]:
		return nil, fmt.Errorf("%w: it does not begin with %s", ErrNoBackup, magic)
	}
	source := &sealReader{r: buffered, sum: sha256.New()}
	h, err := readHeader(source)
	if err != nil {
		return nil, err
	}
	decoder, err := zstd.NewReader(source, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(windowBytes))
	if err != nil {
		return nil, err
	}
	return &Reader{Header: h, decoder: decoder, source: source, left: h.StateBytes}, nil
}

// Read implements io.Reader. It returns io.EOF only if the whole file is intact. Otherwise the error wraps
// ErrTruncated or ErrDamaged, or is that of the underlying reader.
func (b *Reader) Read(p []byte) (int, error) {
	if b.err != nil {
		return 0, b.err
	}
	if b.left <= 0 {
		if b.err = b.readTrailer(); b.err == nil {
			b.err = io.EOF
		} else {
			b.err = b.classifyError(b.err)
		}
		return 0, b.err
	}
	n, err := b.decoder.Read(p[:min(int64(len(p)), b.left)])
	b.left -= int64(n)
	if err != nil && (b.left > 0 || !errors.Is(err, io.EOF)) {
		b.err = b.classifyError(err)
	}
	return n, b.err
}

// readTrailer reads the trailer after the state, and verifies the file's SHA-256.
func (b *Reader) readTrailer() error {
	rest, err := io.ReadAll(io.LimitReader(b.decoder, maxText+1))
	if err != nil {
		return err
	}
	if len(rest) < 4 || int64(binary.BigEndian.Uint32(rest)) != int64(len(rest)-4) {
		return io.ErrUnexpectedEOF
	}
	if !bytes.Equal(b.source.tail, appendFrame(nil, b.source.sum.Sum(nil))) {
		return fmt.Errorf("%w: it does not match its SHA-256", ErrDamaged)
	}
	return json.Unmarshal(rest[4:], &b.Trailer)
}

// classifyError explains why a file cannot be read to its end: it is damaged if the seal (the last frame, with
// the SHA-256) is present, and otherwise truncated. An error of the underlying reader is returned unchanged.
func (b *Reader) classifyError(err error) error {
	_, _ = io.Copy(io.Discard, b.source)
	seal := appendFrame(nil, make([]byte, sha256.Size))[:frameHead]
	switch {
	case b.source.err != nil:
		return b.source.err
	case errors.Is(err, ErrDamaged):
		return err
	case bytes.HasPrefix(b.source.tail, seal):
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return fmt.Errorf("%w: it ends after %d bytes", ErrTruncated, b.source.bytes)
}

// Summary returns the backup's header, trailer and size. The last two are complete only after Read has returned io.EOF.
func (b *Reader) Summary() Summary { return Summary{b.Header, b.Trailer, b.source.bytes} }

// Close frees the memory of the decoder.
func (b *Reader) Close() { b.decoder.Close() }

// Summary describes a backup: its header, trailer and size.
type Summary struct {
	Header  Header
	Trailer Trailer
	// Bytes is the size of the file.
	Bytes int64
}

// Verify reads a whole backup and checks every byte.
func Verify(ctx context.Context, r io.Reader) (Summary, error) { return Copy(ctx, io.Discard, r) }

// Copy copies a backup and verifies it as Verify does. If it returns an error, the output must be discarded.
func Copy(ctx context.Context, w io.Writer, r io.Reader) (Summary, error) {
	b, err := NewReader(ctx, io.TeeReader(r, w))
	if err != nil {
		return Summary{}, err
	}
	defer b.Close()
	_, err = io.Copy(io.Discard, b)
	return b.Summary(), err
}

// Peek reads the header of a backup. The returned reader yields the whole backup, including the header.
func Peek(r io.Reader) (Header, io.Reader, error) {
	var first bytes.Buffer
	h, err := readHeader(io.TeeReader(r, &first))
	return h, io.MultiReader(&first, r), err
}

// contextReader reads until a context ends.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (u contextReader) Read(p []byte) (int, error) {
	if err := u.ctx.Err(); err != nil {
		return 0, err
	}
	return u.r.Read(p)
}

// sealReader reads a backup except for its seal (the last frame, with the SHA-256), and hashes the bytes that it returns.
type sealReader struct {
	r     io.Reader
	sum   hash.Hash
	tail  []byte // the last bytes read, up to sealBytes; held back because they may be the final checksum frame
	bytes int64  // number of bytes read from the file so far
	err   error  // the error of the underlying reader, unless it is io.EOF
}

func (s *sealReader) Read(p []byte) (int, error) {
	for {
		n, err := s.r.Read(p)
		s.bytes += int64(n)
		s.tail = append(s.tail, p[:n]...)
		passed := copy(p, s.tail[:max(0, len(s.tail)-sealBytes)])
		s.tail = append(s.tail[:0], s.tail[passed:]...)
		s.sum.Write(p[:passed])
		if err != nil && !errors.Is(err, io.EOF) {
			s.err = err
		}
		if passed > 0 || err != nil || len(p) == 0 {
			return passed, err
		}
	}
}
