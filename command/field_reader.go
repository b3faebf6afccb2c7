package command

import "encoding/binary"

// FieldReader reads the fields of an encoded record one after the other. After the first field that does not
// parse, Bad is set and every method returns a zero value. Returned values alias the record.
type FieldReader struct {
	// Rest holds the bytes that have not been read yet.
	Rest []byte
	// Bad is set if the record is malformed.
	Bad bool
}

// Fail marks the record as malformed.
func (r *FieldReader) Fail() { r.Rest, r.Bad = nil, true }

// Uvarint reads an unsigned varint.
func (r *FieldReader) Uvarint() uint64 {
	v, n := binary.Uvarint(r.Rest)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.Rest = r.Rest[n:]
	return v
}

// Varint reads a signed varint.
func (r *FieldReader) Varint() int64 {
	v, n := binary.Varint(r.Rest)
	if n <= 0 {
		r.Fail()
		return 0
	}
	r.Rest = r.Rest[n:]
	return v
}

// Take reads n bytes.
func (r *FieldReader) Take(n uint64) []byte {
	if n > uint64(len(r.Rest)) {
		r.Fail()
		return nil
	}
	v := r.Rest[:n:n]
	r.Rest = r.Rest[n:]
	return v
}

// Bytes reads a length, and then that many bytes.
func (r *FieldReader) Bytes() []byte {
	b := r.Rest
	if len(b) == 0 || b[0] >= 0x80 || int(b[0]) >= len(b) {
		return r.Take(r.Uvarint())
	}

	end := 1 + int(b[0]) // most lengths have one byte
	r.Rest = b[end:]
	return b[1:end:end]
}

// Count reads the length of a list whose items take at least size bytes each. A longer list than
// fits is malformed, so a damaged length cannot ask for much memory.
func (r *FieldReader) Count(size int) int {
	n := r.Uvarint()
	if n > uint64(len(r.Rest)/size) {
		r.Fail()
		return 0
	}
	return int(n)
}

// AppendBytes appends a text or bytes after their length, as FieldReader.Bytes reads them.
func AppendBytes[T string | []byte](to []byte, b T) []byte {
	return append(binary.AppendUvarint(to, uint64(len(b))), b...)
}
