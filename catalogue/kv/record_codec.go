package kv

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"github.com/dapple-catalogue/dapple/command"
)

// ErrRecord is returned if a stored record does not parse or contradicts another one.
var ErrRecord = errors.New("malformed record")

// Records are encoded by hand so that every value has exactly one encoding: digests compare bytes
// between nodes that may run different versions of the program. A record starts with its format
// number, and the fields follow in a fixed order. A new field needs a new format number, and old
// formats stay readable.

// AppendString appends a text with its length, which RecordReader.Text reads.
func AppendString(b []byte, s string) []byte { return command.AppendBytes(b, s) }

// AppendBool appends 1 or 0, which RecordReader.Bool reads.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// RecordReader reads the fields of a record in order. After the first failure every method returns zero values.
type RecordReader struct {
	command.FieldReader
	// format is the error if the record's first byte, the version of its encoding, is invalid. Otherwise it is nil.
	format error
}

// NewRecordReader returns a reader for the stored record b. It consumes the first byte, the version of the record's
// encoding, which must be between 1 and newest. The function is small enough to be inlined, which keeps the reader
// on the caller's stack.
func NewRecordReader(b []byte, newest byte) *RecordReader {
	r := &RecordReader{Rest: b}
	r.readFormat(newest)
	return r
}

func (r *RecordReader) readFormat(newest byte) {
	format := r.Byte()
	if !r.Bad && (format == 0 || format > newest) {
		r.format = fmt.Errorf("%w: format %d", ErrRecord, format)
		r.Fail()
	}
}

// Byte reads one byte.
func (r *RecordReader) Byte() byte {
	if len(r.Rest) == 0 {
		r.Fail()
		return 0
	}
	v := r.Rest[0]
	r.Rest = r.Rest[1:]
	return v
}

// Bool reads a boolean. Any byte other than 0 and 1 is a failure.
func (r *RecordReader) Bool() bool {
	v := r.Byte()
	if v > 1 {
		r.Fail()
	}
	return v == 1
}

// Uint32 reads an unsigned number of variable length that fits into 32 bits.
func (r *RecordReader) Uint32() uint32 {
	v := r.Uvarint()
	if v > 1<<32-1 {
		r.Fail()
	}
	return uint32(v)
}

// Text reads a text that AppendString wrote.
func (r *RecordReader) Text() string { return string(r.Take(r.Uvarint())) }

// TakeRest returns all bytes that have not been read, which alias the record.
func (r *RecordReader) TakeRest() []byte { return r.Take(uint64(len(r.Rest))) }

// Err returns the first failure so far, or nil.
func (r *RecordReader) Err() error {
	switch {
	case r.format != nil:
		return r.format
	case r.Bad:
		return ErrRecord
	default:
		return nil
	}
}

// Done returns the first failure, or ErrRecord if bytes are left over.
func (r *RecordReader) Done() error {
	if len(r.Rest) != 0 {
		r.Fail()
	}
	return r.Err()
}

// RecordError adds the kind and name of a record to an error. It returns nil for nil.
func RecordError(err error, kind, name string) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %q: %w", kind, name, err)
}

// Float reads a number of eight bytes, or returns nil after a failure.
func (r *RecordReader) Float() *float64 {
	b := r.Take(8)
	if len(b) < 8 {
		return nil
	}
	f := math.Float64frombits(binary.BigEndian.Uint64(b))
	return &f
}
