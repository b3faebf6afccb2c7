package segment

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/klauspost/compress/zstd"
)

// A segment is one file. Numbers are big-endian.
//
//	"DAPPLELG", format version (4 bytes), length of the header (4), the header as JSON
//	a zstd frame of the entries, each: term (uvarint), type (1), length (uvarint), data
//	SHA-256 of all before
//
// The first entry has the index Header.First, and each one the next index. The header is readable
// without tools: head -c 400 FILE.
const (
	magic         = "DAPPLELG"
	formatVersion = 1
	headBytes     = len(magic) + 8
	// These limits bound the memory that Read uses, even for a damaged file. A writer stays below half of each limit.
	maxFile, maxContent = 64 << 20, 64 << 20
	maxEntries          = 1 << 20
)

// Errors of Read. They are returned wrapped, with details.
var (
	// ErrDamaged is returned for a segment that is truncated or was changed.
	ErrDamaged = errors.New("the segment is damaged")
	// ErrNewerFormat is returned for a segment that only a newer program can read.
	ErrNewerFormat = errors.New("the segment is of a newer format")
)

// Header says what a segment holds.
type Header struct {
	// Cluster is the id of the cluster, in hexadecimal.
	Cluster string `json:"cluster"`
	// First and Last are the indexes of the first and the last entry.
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
	// Before is the term of the entry before First, or 0 if the writer did not know it. An entry's index and term
	// identify the entire log before it.
	Before uint64 `json:"before"`
	// Began and Ended are the times at which a leader appended the first and the last entry.
	Began time.Time `json:"began"`
	Ended time.Time `json:"ended"`
	// Node is the name of the node that wrote the segment, and Version the version of its program.
	Node    string `json:"node"`
	Version string `json:"version"`
}

// Entry is an entry of the log. Type is Raft's type of the entry.
type Entry struct {
	Term uint64
	Type byte
	Data []byte
}

// Write writes a segment with the entries from h.First to h.Last.
func Write(w io.Writer, h Header, entries []Entry) error {
	if len(entries) == 0 || uint64(len(entries)) != h.Last-h.First+1 {
		return fmt.Errorf("a segment from index %d to %d has %d entries", h.First, h.Last, len(entries))
	}
	about, err := json.Marshal(h)
	if err != nil {
		return err
	}
	b := binary.BigEndian.AppendUint32([]byte(magic), formatVersion)
	b = binary.BigEndian.AppendUint32(b, uint32(len(about)))
	file := bytes.NewBuffer(append(b, about...))
	// Use one goroutine, to leave processors for the node's other work.
	encoder, err := zstd.NewWriter(file, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return err
	}
	for _, e := range entries {
		head := append(binary.AppendUvarint(nil, e.Term), e.Type)
		head = binary.AppendUvarint(head, uint64(len(e.Data)))
		if _, err := encoder.Write(head); err != nil {
			return err
		}
		if _, err := encoder.Write(e.Data); err != nil {
			return err
		}
	}
	if err := encoder.Close(); err != nil {
		return err
	}
	sum := sha256.Sum256(file.Bytes())
	_, err = w.Write(append(file.Bytes(), sum[:]...))
	return err
}

// Read reads a segment and checks every byte.
func Read(r io.Reader) (h Header, entries []Entry, err error) {
	b, err := io.ReadAll(io.LimitReader(r, maxFile))
	if err != nil {
		return h, nil, err
	}
	if len(b) >= headBytes && string(b[:len(magic)]) == magic {
		if v := binary.BigEndian.Uint32(b[len(magic):]); v > formatVersion && v < 1<<16 { // an implausibly large version means a damaged file
			return h, nil, fmt.Errorf("%w: %d, this program reads %d", ErrNewerFormat, v, formatVersion)
		}
	}
	end := len(b) - sha256.Size
	if end < headBytes {
		return h, nil, fmt.Errorf("%w: it has %d bytes", ErrDamaged, len(b))
	}
	if sum := sha256.Sum256(b[:end]); !bytes.Equal(sum[:], b[end:]) {
		return h, nil, fmt.Errorf("%w: it does not match its SHA-256", ErrDamaged)
	}
	if h, entries, err = parseContent(b[headBytes:end], int(binary.BigEndian.Uint32(b[headBytes-4:]))); err != nil {
		err = fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return h, entries, err
}

// parseContent decodes the header and entries of a file whose checksum is correct. header is the header's length.
func parseContent(b []byte, header int) (h Header, entries []Entry, err error) {
	if header > len(b) {
		return h, nil, io.ErrUnexpectedEOF
	}
	if err := json.Unmarshal(b[:header], &h); err != nil {
		return h, nil, err
	}
	decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxContent))
	if err != nil {
		return h, nil, err
	}
	defer decoder.Close()
	content, err := decoder.DecodeAll(b[header:], nil)
	for err == nil && len(content) > 0 {
		if len(entries) == maxEntries {
			return h, nil, fmt.Errorf("it has more than %d entries", maxEntries)
		}
		var e Entry
		e, content, err = cutEntry(content)
		entries = append(entries, e)
	}
	if err == nil && (len(entries) == 0 || h.First > h.Last || uint64(len(entries)) != h.Last-h.First+1) {
		err = fmt.Errorf("it has %d entries from index %d to %d", len(entries), h.First, h.Last)
	}
	return h, entries, err
}

// cutEntry decodes the first entry of b, and returns the bytes after it.
func cutEntry(b []byte) (e Entry, rest []byte, err error) {
	term, n := binary.Uvarint(b)
	if n <= 0 || n == len(b) {
		return e, nil, io.ErrUnexpectedEOF
	}
	e.Term, e.Type, b = term, b[n], b[n+1:]
	size, n := binary.Uvarint(b)
	if n <= 0 || size > uint64(len(b)-n) {
		return e, nil, io.ErrUnexpectedEOF
	}
	e.Data = b[n : n+int(size)]
	return e, b[n+int(size):], nil
}
