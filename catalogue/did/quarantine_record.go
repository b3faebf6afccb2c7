package did

import (
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Quarantined describes a file that is on an RSE's storage, but is not registered as a replica. The RSE and the
// path are stored in the key of its record.
type Quarantined struct {
	// Scope and Name are the presumed name of the file, or "" if unknown.
	Scope, Name string
	Bytes       uint64
	// Created is the log time at which the file was quarantined, in microseconds.
	Created int64
}

const quarantineFormat = 1

// AppendQuarantined appends the record of a quarantined file, which ParseQuarantined reads.
func AppendQuarantined(b []byte, q *Quarantined) []byte {
	b = kv.AppendString(kv.AppendString(append(b, quarantineFormat), q.Scope), q.Name)
	b = binary.AppendUvarint(b, q.Bytes)
	return binary.AppendVarint(b, q.Created)
}

// ParseQuarantined decodes the record of a quarantined file.
func ParseQuarantined(b []byte) (Quarantined, error) {
	r := kv.NewRecordReader(b, quarantineFormat)
	q := Quarantined{Scope: r.Text(), Name: r.Text(), Bytes: r.Uvarint(), Created: r.Varint()}
	return q, r.Done()
}

// QuarantineKey returns the key of a quarantined file.
func QuarantineKey(rse uint32, path string) []byte {
	return append(kv.IDKey(kv.TableQuarantine, rse), path...)
}
