package changes

import (
	"encoding/binary"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// recordHeader starts a record, which holds events of one command. The record's key is the revision of its last event.
type recordHeader struct {
	format byte
	index  uint64
	time   int64
	// Total is the size in bytes of all earlier records of the change feed, including those that have been deleted
	// to keep the feed short.
	Total  uint64
	issuer string
	count  uint64
}

// The formats of a record.
const (
	formatPlainKeys   = 1
	formatIndexedKeys = 2 // since feature level 20
)

func (h *recordHeader) append(b []byte) []byte {
	b = binary.AppendUvarint(append(b, h.format), h.index)
	b = binary.AppendVarint(b, h.time)
	b = binary.AppendUvarint(b, h.Total)
	b = kv.AppendString(b, h.issuer)
	return binary.AppendUvarint(b, h.count)
}

func readChangeHeader(r *kv.RecordReader) recordHeader {
	return recordHeader{index: r.Uvarint(), time: r.Varint(), Total: r.Uvarint(), issuer: r.Text(), count: r.Uvarint()}
}

// Record decodes one stored record of the change feed, which holds events of one command.
type Record struct {
	recordHeader
	Last  uint64 // revision of the last event
	r     *kv.RecordReader
	names changeNames
}

// OpenRecord reads the header of a stored change feed record, which holds events of one command. The events
// are decoded later, so value must stay valid.
func OpenRecord(key, value []byte) (*Record, error) {
	last, rest, err := kv.ParseNumber(key[1:])
	if err != nil || len(rest) != 0 {
		return nil, fmt.Errorf("record of changes: %w", kv.ErrKey)
	}
	c := &Record{Last: last, r: kv.NewRecordReader(value, formatIndexedKeys)}
	c.recordHeader = readChangeHeader(c.r)
	if c.r.Err() == nil && (c.count == 0 || c.count > last || c.count > uint64(len(value))) {
		c.r.Fail()
	}
	if err := c.readError(); err != nil {
		return c, err
	}

	c.format = value[0]
	c.names.reset(c.format)
	return c, nil
}

// RecordSize returns the number of bytes that a record adds to the total size of the change feed (Feed.Total).
func RecordSize(key, value []byte) uint64 { return uint64(len(key) + len(value)) }

func (c *Record) readError() error {
	if err := c.r.Err(); err != nil {
		return fmt.Errorf("changes up to revision %d: %w", c.Last, err)
	}
	return nil
}

// First returns the revision of the first event.
func (c *Record) First() uint64 { return c.Last - c.count + 1 }

// eachEvent calls visit with every event of the record until visit returns false or an error. Each call overwrites
// the same Change, so visit must not keep the pointer.
func (c *Record) eachEvent(visit func(revision uint64, e *Change) (bool, error)) error {
	var e Change
	for revision := c.First(); revision <= c.Last; revision++ {
		e = c.readEvent()
		if err := c.readError(); err != nil {
			return err
		}
		if more, err := visit(revision, &e); err != nil || !more {
			return err
		}
	}
	if err := c.r.Done(); err != nil {
		return c.readError()
	}
	return nil
}

func (c *Record) readEvent() Change {
	kind := Kind(c.r.Byte())
	switch {
	case c.format < formatIndexedKeys:
	case kind == shortChange:
		return c.readShort()
	case kind&withDeletion != 0:
		e := c.readFields(kind &^ withDeletion)
		e.Deletion = c.readDeletion()
		return e
	}
	return c.readFields(kind)
}

// readFields reads the flags and fields of an event whose kind has been read.
func (c *Record) readFields(kind Kind) Change {
	r, n := c.r, &c.names
	e := Change{Kind: kind}

	flags := r.Uvarint()
	has := func(flag uint64) bool { return flags&flag != 0 }
	text := func(flag uint64) string {
		if has(flag) {
			return r.Text()
		}
		return ""
	}
	if has(changeScope) {
		n.ref.Scope = r.Uint32()
	}
	if has(changeRef) {
		n.ref.Name = readShared(r, n.ref.Name)
	}
	if has(changeSame | changeRef) {
		e.Ref = n.ref
	}
	if has(changeRSE) {
		c.readRSE()
	}
	if has(changeSameRSE|changeRSE) && n.rse >= 0 {
		e.RSE = n.rses[n.rse]
	}
	e.Old, e.New = text(changeOld), text(changeNew)
	if has(changeType) {
		e.DID = command.DIDType(r.Byte())
	}
	if has(changeBytes) {
		e.Bytes = r.Uvarint()
	}
	e.Adler32 = r.Checksum(has(changeAdler32), has(changeAdler32Text), 4)
	e.MD5 = r.Checksum(has(changeMD5), has(changeMD5Text), 16)
	e.Monotonic = has(changeMonotonic)
	if has(changeChild) {
		n.child = kv.Ref{Scope: r.Uint32(), Name: readShared(r, n.child.Name)}
		e.child = n.child
	}
	e.Type = text(changeWhat)
	if has(changeKeyed) {
		e.Key = c.readKey(&e)
	}
	e.Value = text(changeValue)
	if has(changePath) {
		n.path = readShared(r, n.path)
		e.Path = n.path
	}
	if has(changeTombstone) {
		e.Tombstone = r.Varint()
	}
	if has(changeOwner) {
		e.OwnerID = r.Uint32()
	}
	e.SHA256 = r.Checksum(has(changeSHA256), has(changeSHA256Text), 32)
	if e.Kind.String() == "" || flags >= changeSHA256Text<<1 {
		r.Fail()
	}
	return e
}

// readRSE decodes an event's RSE, which is stored as an index into the record's list of RSE names. The first use of
// an index is followed by the name.
func (c *Record) readRSE() {
	n := &c.names
	place := c.r.Uvarint()
	switch {
	case place == uint64(len(n.rses)):
		n.rses = append(n.rses, c.r.Text())
	case place > uint64(len(n.rses)):
		c.r.Fail()
		return
	}
	n.rse = int(place)
}

func readShared(r *kv.RecordReader, before string) string {
	n := r.Uvarint()
	if n > uint64(len(before)) {
		r.Fail()
		return ""
	}
	rest := r.Take(r.Uvarint())
	var b strings.Builder
	b.Grow(int(n) + len(rest))
	b.WriteString(before[:n])
	b.Write(rest)
	return b.String()
}

// Encode decodes the record's events and encodes them again. If the stored record is in the canonical encoding,
// the result equals it. Encode consumes the events, so call it only once.
func (c *Record) Encode() ([]byte, error) {
	var names changeNames
	names.reset(c.format)
	b := c.append(nil)
	err := c.eachEvent(func(_ uint64, e *Change) (bool, error) {
		start := len(b)
		b = names.appendChange(b, e)
		if e.Deletion != nil {
			b = names.appendDeletion(b, start, e.Deletion)
		}
		return true, nil
	})
	return b, err
}

func changeKey(revision uint64) []byte { return kv.AppendNumber([]byte{kv.TableChange}, revision) }
