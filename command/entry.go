package command

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/klauspost/compress/zstd"
)

// SequenceID names a sequence: 16 random bytes that a node chooses at each start. The zero value is no sequence, so the command is
// executed each time that it arrives. Only TermStart, RegisterSession, Genesis and Digest may be sent without a sequence.
type SequenceID [16]byte

// Command is one write in the Raft log: its type and payload, its issuer, and the sequence and number that
// identify it.
type Command struct {
	Type Type
	// Sequence and Seq identify the command uniquely. Package fsm uses them to return the first result for
	// a duplicate.
	Sequence SequenceID
	Seq      uint64
	// Lowest is the smallest number of the sequence that had no result yet when the command was
	// sent.
	Lowest uint64
	// Issuer is the account on whose behalf the command runs, or "" for the cluster itself.
	Issuer string
	// Payload holds the command's arguments, as the protobuf message that belongs to the command's type.
	Payload []byte
}

// Entry is one entry of the log: commands that were proposed together, in order, and their timestamp.
type Entry struct {
	// Time is the leader's clock in microseconds since 1970-01-01 UTC. The state machine raises it if it
	// is not later than that of the previous entry.
	Time     int64
	Commands []Command
}

// Errors from encoding and decoding log entries. Every error about malformed stored bytes wraps ErrEntry.
var (
	ErrEntry         = errors.New("malformed log entry")
	ErrEntryTooLarge = errors.New("log entry too large")
)

const (
	entryVersion  = 1
	flagZstd      = 1 << 0
	minCommandLen = 1 + 16 + 1 + 1 + 1 + 1
)

// EncodeEntry frames an entry: a version byte, a flag byte, and the body, compressed where it is large.
// It returns ErrEntryTooLarge where the result would be above MaxEntry or the body above MaxDecoded.
func EncodeEntry(e Entry) ([]byte, error) {
	size, err := checkDecodedSize(e.Commands)
	if err != nil {
		return nil, err
	}
	var b []byte
	if size <= CompressAbove {
		b = appendEntry(make([]byte, 0, size+2), e)
	} else {
		b = appendEntry(plainEntries.Get(size+2), e)
		defer plainEntries.Put(b)
		b = compressEntry(b)
	}
	if err := checkStoredSize(b); err != nil {
		return nil, err
	}
	return b, nil
}

// These pools have the buffers of large entries, without and with compression.
var plainEntries, packedEntries BufferPool

func appendEntry(b []byte, e Entry) []byte {
	b = binary.AppendVarint(append(b, entryVersion, 0), e.Time)
	b = binary.AppendUvarint(b, uint64(len(e.Commands)))
	for i := range e.Commands {
		b = AppendCommand(b, &e.Commands[i])
	}
	return b
}

// compressEntry returns a copy of an entry, compressed if that helps. It has no spare capacity, because Raft keeps its
// latest entries in memory.
func compressEntry(b []byte) []byte {
	packed := encoder().EncodeAll(b[2:], append(packedEntries.Get(len(b)), entryVersion, flagZstd))
	defer packedEntries.Put(packed)
	if len(b) > CompressAbove && len(packed) < len(b) {
		return bytes.Clone(packed)
	}
	return bytes.Clone(b)
}

// DecodeEntry reads a framed entry. Payloads alias b where b is not compressed.
func DecodeEntry(b []byte) (Entry, error) {
	e, _, err := decodeEntry(b, func() []byte { return nil })
	return e, err
}

// UseEntry calls use with the entry that DecodeEntry reads. Its payloads are valid only during the call.
func UseEntry(b []byte, use func(Entry) error) error {
	e, buffer, err := decodeEntry(b, func() []byte { return plainEntries.Get(0) })
	if err != nil {
		return err
	}
	defer plainEntries.Put(buffer)
	return use(e)
}

// decodeEntry also returns the buffer into which it has decompressed the entry, or nil.
func decodeEntry(b []byte, newBuffer func() []byte) (e Entry, buffer []byte, err error) {
	if len(b) < 2 || b[0] != entryVersion || b[1]&^flagZstd != 0 {
		return Entry{}, nil, fmt.Errorf("%w: unknown version or flags", ErrEntry)
	}
	body := b[2:]
	if b[1]&flagZstd != 0 {
		if buffer, err = decoder().DecodeAll(body, newBuffer()); err != nil {
			return Entry{}, nil, fmt.Errorf("%w: %w", ErrEntry, err)
		}
		body = buffer
	}
	e, err = parseEntry(body)
	return e, buffer, err
}

func parseEntry(body []byte) (Entry, error) {
	d := FieldReader{Rest: body}
	e := Entry{Time: d.Varint()}
	count := d.Uvarint()
	if d.Bad || count > uint64(len(d.Rest)/minCommandLen) {
		return Entry{}, fmt.Errorf("%w: bad command count", ErrEntry)
	}
	e.Commands = make([]Command, 0, count)
	for range count {
		c := readCommand(&d)
		if d.Bad {
			return Entry{}, fmt.Errorf("%w: bad command %d of %d", ErrEntry, len(e.Commands), count)
		}
		e.Commands = append(e.Commands, c)
	}
	if len(d.Rest) != 0 {
		return Entry{}, fmt.Errorf("%w: %d bytes too many", ErrEntry, len(d.Rest))
	}
	return e, nil
}

// AppendCommand appends the encoding of c, which entries and calls between nodes both use.
func AppendCommand(b []byte, c *Command) []byte {
	b = binary.AppendUvarint(b, uint64(c.Type))
	b = append(b, c.Sequence[:]...)
	b = binary.AppendUvarint(b, c.Seq)
	b = binary.AppendUvarint(b, c.Lowest)
	b = AppendBytes(b, c.Issuer)
	return AppendBytes(b, c.Payload)
}

// ParseCommand reads one command and returns the bytes after it. The payload aliases b.
func ParseCommand(b []byte) (Command, []byte, error) {
	d := FieldReader{Rest: b}
	c := readCommand(&d)
	if d.Bad {
		return Command{}, nil, fmt.Errorf("%w: bad command", ErrEntry)
	}
	return c, d.Rest, nil
}

// encoder and decoder are shared: both are safe for concurrent EncodeAll and DecodeAll, and costly to make.
var (
	encoder = sync.OnceValue(func() *zstd.Encoder {
		e, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(2), zstd.WithLowerEncoderMem(true))
		if err != nil {
			panic(err) // cannot happen: the options are constant and valid
		}
		return e
	})
	decoder = sync.OnceValue(func() *zstd.Decoder {
		d, err := zstd.NewReader(nil, zstd.WithDecoderMaxMemory(MaxDecoded), zstd.WithDecoderConcurrency(2))
		if err != nil {
			panic(err) // cannot happen: the options are constant and valid
		}
		return d
	})
)

// readCommand decodes one command from d: its type, sequence, numbers, issuer and payload.
func readCommand(d *FieldReader) Command {
	var c Command
	number := d.Uvarint()
	copy(c.Sequence[:], d.Take(uint64(len(c.Sequence))))
	c.Seq, c.Lowest = d.Uvarint(), d.Uvarint()
	issuer := d.Bytes()
	c.Payload = d.Bytes()
	if number > uint64(^Type(0)) || len(issuer) > MaxIssuer {
		d.Bad = true
	}
	c.Type, c.Issuer = Type(number), string(issuer)
	return c
}
