package did

import (
	"bytes"
	"encoding/hex"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// FileSummary is the beginning of a file's record. Scans that filter millions of files use it, because it
// allocates nothing, and decodes the replicas only on request. It aliases the record.
type FileSummary struct {
	// Created and Updated are log times in microseconds.
	Created, Updated int64
	Bytes            uint64

	format          byte
	flags, revision uint64
	md5, sha256     []byte
	// replicaCount is the number of replicas, in any state, with which rest begins.
	replicaCount int
	rest         []byte
	replicas     []Replica
}

// Parse decodes the beginning of a record, which must be that of a file.
func (f *FileSummary) Parse(record []byte) error {
	r := kv.NewRecordReader(record, didFormatCustody)
	r.Byte() // the type
	f.flags, f.revision = r.Uvarint(), r.Uvarint()
	r.Uvarint() // the account
	f.Created = r.Varint()
	f.Updated = f.Created + r.Varint()
	if f.flags&didDeletedBy != 0 {
		r.Uvarint()
		r.Varint()
	}
	f.Bytes = r.Uvarint()
	f.takeChecksum(r, didAdler32, didAdler32Text, 4)
	f.md5 = f.takeChecksum(r, didMD5, didMD5Text, 16)
	f.sha256 = f.takeChecksum(r, didSHA256, didSHA256Text, 32)
	f.replicaCount = r.Count(5)
	if err := r.Err(); err != nil {
		return err
	}
	f.format, f.rest = record[0], r.Rest
	return nil
}

// takeChecksum returns a checksum as it is stored: size bytes, a text, or nothing.
func (f *FileSummary) takeChecksum(r *kv.RecordReader, binaryFlag, textFlag, size uint64) []byte {
	switch {
	case f.flags&binaryFlag != 0:
		return r.Take(size)
	case f.flags&textFlag != 0:
		return r.Bytes()
	}
	return nil
}

// HasMD5 reports whether the file has the MD5 sum, which is 16 bytes long.
func (f *FileSummary) HasMD5(sum []byte) bool { return isChecksum(f.md5, sum) }

// HasSHA256 reports whether the file has the SHA-256 sum, which is 32 bytes long.
func (f *FileSummary) HasSHA256(sum []byte) bool { return isChecksum(f.sha256, sum) }

// isChecksum compares sum with a stored checksum, which is a text if it was registered with upper-case digits.
func isChecksum(stored, sum []byte) bool {
	if len(stored) != hex.EncodedLen(len(sum)) {
		return bytes.Equal(stored, sum)
	}
	var digits [64]byte
	return bytes.EqualFold(stored, hex.AppendEncode(digits[:0], sum))
}

// Replicas decodes the file's replicas. They are valid until the next call.
func (f *FileSummary) Replicas() ([]Replica, error) {
	var r kv.RecordReader
	r.Rest = f.rest
	file := DID{Revision: f.revision, Created: f.Created}
	f.replicas = f.replicas[:0]
	var last uint32
	for i := range f.replicaCount {
		f.replicas = append(f.replicas, Replica{})
		readReplica(&r, &f.replicas[i], &file, last, f.format)
		last = f.replicas[i].RSE
	}
	return f.replicas, r.Err()
}
