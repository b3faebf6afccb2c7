package query

import (
	"bytes"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	// readAheadFactor is the number of metadata records that a batch has for each file that the batch before it has
	// served. So batches grow while the files are neighbours, and stay small if they are far apart.
	readAheadFactor = 8
	// readAheadBytes is the size at which a batch ends.
	readAheadBytes = 64 << 10
	// minBatchRows is enough records to show how far apart the files are.
	minBatchRows = 32
	// After a batch with more than sparseRows records per file served, the next sparseLookups files are read one by one.
	sparseRows, sparseLookups = 7, 1024
)

// metadataReader reads the metadata of files, which it must get in ascending order. It scans the table in batches,
// because one lookup per file is several times slower, unless the files are far apart.
type metadataReader struct {
	v kv.View
	// rows are the records of the batch, and next is the first that is not before the current file.
	rows []metadataRow
	next int
	// served counts the rows of the batch that were asked for.
	served int
	// lookups is the number of files that are still to be read one by one.
	lookups int
	// finished is the number of a scope that has no record after the batch, or 0.
	finished uint32
	buffer   []byte
	texts    kv.TextArena
}

// metadataRow is a metadata record, with its key after the table's byte.
type metadataRow struct{ ref, record []byte }

// reset begins a new batch.
func (r *metadataReader) reset() {
	r.rows, r.buffer = r.rows[:0], r.buffer[:0]
	r.next, r.served, r.finished = 0, 0, 0
}

// add copies a record of the metadata table to the batch.
func (r *metadataReader) add(key, record []byte) {
	r.rows = append(r.rows, metadataRow{r.keep(key[1:]), r.keep(record)})
}

// valueOf returns the JSON of a file's value, or "" if it has none. The text is valid until the next call.
func (r *metadataReader) valueOf(ref []byte, key string) (string, error) {
	for {
		for ; r.next < len(r.rows); r.next++ {
			switch row := &r.rows[r.next]; bytes.Compare(row.ref, ref) {
			case 0:
				r.served++
				return r.valueIn(row.record, key)
			case 1:
				return "", nil
			}
		}
		if r.finished == binary.BigEndian.Uint32(ref) {
			return "", nil
		}
		if len(r.rows) > sparseRows*r.served {
			r.lookups = sparseLookups
		}
		if r.lookups > 0 {
			r.lookups--
			return r.lookUp(ref, key)
		}
		if err := r.readBatch(ref); err != nil {
			return "", err
		}
	}
}

// valueIn is valueOf for a given record.
func (r *metadataReader) valueIn(record []byte, key string) (string, error) {
	value, err := did.MetadataValue(record, key)
	if err != nil {
		return "", kv.RecordError(err, "metadata with the key", key)
	}
	r.texts.Reset()
	return r.texts.Copy(value), nil
}

// lookUp is valueOf with a new batch, which has only this file's record.
func (r *metadataReader) lookUp(ref []byte, key string) (string, error) {
	r.reset()
	r.buffer = append(append(r.buffer, kv.TableMetadata), ref...)
	record, found, err := r.v.Get(r.buffer)
	if err != nil {
		return "", err
	}
	if !found {
		return "", nil
	}
	r.add(r.buffer, record)
	r.served++
	return r.valueIn(record, key)
}

func (r *metadataReader) readBatch(from []byte) error {
	limit := max(readAheadFactor*r.served, minBatchRows)
	r.reset()
	low, full := inTable(kv.TableMetadata, from), false
	err := r.v.Scan(low, endOfScope(low), func(key, record []byte) (bool, error) {
		r.add(key, record)
		full = len(r.rows) == limit || len(r.buffer) >= readAheadBytes
		return !full, nil
	})
	if !full {
		r.finished = scopeOfKey(low)
	}
	return err
}

// keep returns a copy that is valid until the next batch.
func (r *metadataReader) keep(b []byte) []byte {
	r.buffer = append(r.buffer, b...)
	return r.buffer[len(r.buffer)-len(b):]
}

// inTable returns the key that a table has for an encoded reference to a DID.
func inTable(table byte, ref []byte) []byte { return append(kv.TableKey(table, len(ref)), ref...) }
