package backup

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"time"
)

// A backup is one file. Numbers are big-endian.
//
//	"DAPPLEBK", format version (4 bytes), length of the header (4), the header as JSON, CRC-32C of
//	all before (4)
//	a zstd stream of: the state (Header.StateBytes), length of the trailer (4), the trailer as JSON
//	a skippable frame of zstd with SHA-256 of all before
//
// The header is readable without tools: head -c 500 FILE. The trailer holds the values that are known only
// after the state has been read. The last frame distinguishes a complete but corrupt file from a truncated one.
const (
	magic         = "DAPPLEBK"
	formatVersion = 1
	// maxText is the maximum size of the header and of the trailer, so that a damaged length cannot cause a large allocation.
	maxText = 64 << 10
	// sealBytes is the length of the seal: the last frame, which holds the file's SHA-256.
	sealBytes = frameHead + sha256.Size
	frameHead = 8
)

// Errors of reading a backup. They are returned wrapped, with details.
var (
	// ErrNoBackup is returned for a file that is not a backup.
	ErrNoBackup = errors.New("not a backup")
	// ErrTruncated is returned for a backup that ends early.
	ErrTruncated = errors.New("the backup is truncated")
	// ErrDamaged is returned for a backup with bytes that were changed.
	ErrDamaged = errors.New("the backup is damaged")
	// ErrNewerFormat is returned for a backup that only a newer program can read.
	ErrNewerFormat = errors.New("the backup is of a newer format")
)

// Header says what a backup holds.
type Header struct {
	// Cluster is the id of the cluster, in hexadecimal.
	Cluster string `json:"cluster"`
	// Index and Term are those of the last log entry whose effect is in the state.
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	// Schema and Features are the schema version and the feature level of the state. A program that does not
	// support them cannot open it.
	Schema   uint64 `json:"schema"`
	Features uint64 `json:"features"`
	// Time is the time at which the backup started. Written is the time at which a leader appended the last log
	// entry.
	Time    time.Time `json:"time"`
	Written time.Time `json:"written"`
	// Node is the name of the node that made the backup, and Version the version of its program.
	Node    string `json:"node"`
	Version string `json:"version"`
	// StateBytes is the length of the state in the file, before compression.
	StateBytes int64 `json:"state_bytes"`
}

// Trailer is the part of a backup file that follows the catalogue's data. It holds the values that are known only
// after all of that data has been read.
type Trailer struct {
	// Digest is the digest of the state, as GET /cluster/digest returns it.
	Digest string `json:"digest"`
}

// appendFrame appends a skippable frame of zstd (RFC 8878, section 3.1.2): decoders pass over it.
func appendFrame(b, content []byte) []byte {
	b = binary.LittleEndian.AppendUint32(b, 0x184d2a50)
	b = binary.LittleEndian.AppendUint32(b, uint32(len(content)))
	return append(b, content...)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// appendHeader appends the uncompressed start of a backup: magic, format version, the header as JSON, and a checksum.
func appendHeader(b []byte, h *Header) ([]byte, error) {
	text, err := json.Marshal(h)
	if err != nil {
		return nil, err
	}
	b = append(b, magic...)
	b = binary.BigEndian.AppendUint32(b, formatVersion)
	b = binary.BigEndian.AppendUint32(b, uint32(len(text)))
	b = append(b, text...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli)), nil
}

// readHeader reads and verifies the uncompressed start of a backup, and returns the header in it.
func readHeader(r io.Reader) (h Header, err error) {
	b := make([]byte, len(magic)+8)
	if _, err := io.ReadFull(r, b); err != nil {
		return h, asTruncation(err)
	}
	version, length := binary.BigEndian.Uint32(b[len(magic):]), binary.BigEndian.Uint32(b[len(magic)+4:])
	switch {
	case version > formatVersion && version < 1<<16: // an implausibly large version means a damaged file
		return h, fmt.Errorf("%w: %d, this program reads %d", ErrNewerFormat, version, formatVersion)
	case length > maxText:
		return h, fmt.Errorf("%w: the header has a length of %d bytes", ErrDamaged, length)
	}
	b = append(b, make([]byte, length+4)...)
	if _, err := io.ReadFull(r, b[len(magic)+8:]); err != nil {
		return h, asTruncation(err)
	}
	sum := len(b) - 4
	if crc32.Checksum(b[:sum], castagnoli) != binary.BigEndian.Uint32(b[sum:]) {
		return h, fmt.Errorf("%w: the header does not match its checksum", ErrDamaged)
	}
	if err := json.Unmarshal(b[len(magic)+8:sum], &h); err != nil {
		return h, fmt.Errorf("%w: header: %w", ErrDamaged, err)
	}
	if h.StateBytes < 0 {
		return h, fmt.Errorf("%w: the state has a length of %d bytes", ErrDamaged, h.StateBytes)
	}
	return h, nil
}

// asTruncation turns an unexpected end of the file into ErrTruncated. It returns other errors unchanged.
func asTruncation(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("%w: it ends early", ErrTruncated)
	}
	return err
}
