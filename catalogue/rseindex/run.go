package rseindex

import (
	"encoding/binary"
	"encoding/hex"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const (
	runFormat = 1
	// runBytes is the size at which a run, a record of packed index entries, is split. It bounds the bytes that
	// the removal of one replica rewrites.
	runBytes = 512
)

// run is a stored record (in kv.TableRSERun) that packs several adjacent entries of the index of files by RSE. end
// is its key without the table byte. The zero value has no entries.
type run struct {
	end    string
	record []byte
}

// putRuns packs sorted index entries into as many runs (records of about runBytes) as they need. They replace the
// run whose key is end, if there is one.
func putRuns(tx kv.Writer, entries []string, end string) {
	if len(entries) == 0 {
		tx.Delete(kv.TextKey(kv.TableRSERun, end))
	}
	record, previous := append(make([]byte, 0, 2*runBytes), runFormat), ""
	for i, entry := range entries {
		record, previous = appendEntry(record, previous, entry), entry
		if i == len(entries)-1 {
			tx.Put(kv.TextKey(kv.TableRSERun, max(entry, end)), record)
		} else if len(record) >= runBytes {
			tx.Put(kv.TextKey(kv.TableRSERun, entry), record)
			record, previous = record[:1], ""
		}
	}
}

// appendEntry appends the encoding of an entry to b: the lengths of the prefix and the suffix that it shares with
// the previous entry, and then its remaining bytes. It packs those bytes if they are hexadecimal digits, as in
// names that contain a hash.
func appendEntry(b []byte, previous, entry string) []byte {
	most, head, tail := min(len(previous), len(entry)), 0, 0
	for head < most && entry[head] == previous[head] {
		head++
	}
	for head+tail < most && entry[len(entry)-1-tail] == previous[len(previous)-1-tail] {
		tail++
	}
	if head > 0 {
		// Hexadecimal digits are packed two per byte. Shorten the prefix shared with the previous entry if
		// necessary, so that an even number of characters remains to be stored.
		head -= (len(entry) - head - tail) % 2
	}
	var digits [32]byte
	own := entry[head : len(entry)-tail]
	packed := digits[:min(len(own)/2, len(digits))]
	b = binary.AppendUvarint(binary.AppendUvarint(b, uint64(head)), uint64(tail))
	if kv.ParseHex(packed, own) {
		return append(binary.AppendUvarint(b, uint64(2*len(packed)+1)), packed...)
	}
	return append(binary.AppendUvarint(b, uint64(2*len(own))), own...)
}

// decodeEntries returns the index entries that are packed into this record, in order.
func (r run) decodeEntries() (entries []string, err error) {
	if r.end == "" {
		return nil, nil
	}
	var (
		texts    kv.TextArena
		entry    []byte
		previous string
	)
	entries = make([]string, 0, len(r.record)/8)
	fields := kv.NewRecordReader(r.record, runFormat)
	for len(fields.Rest) > 0 && !fields.Bad {
		head, tail, size := int(fields.Uint32()), int(fields.Uint32()), fields.Uvarint()
		if head+tail > len(previous) {
			fields.Fail()
			break
		}
		entry = append(entry[:0], previous[:head]...)
		if own := fields.Take(size / 2); size%2 == 1 {
			entry = hex.AppendEncode(entry, own)
		} else {
			entry = append(entry, own...)
		}
		entry = append(entry, previous[len(previous)-tail:]...)
		if len(entry) < 2*rseBytes || string(entry) <= previous || string(entry) > r.end {
			fields.Fail()
		}
		previous = texts.Copy(entry)
		entries = append(entries, previous)
	}
	return entries, kv.RecordError(fields.Done(), "run", r.end)
}
