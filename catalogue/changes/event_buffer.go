package changes

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Log collects and encodes the events of the running command. Every implementation of Tx has one. It is not
// safe for concurrent use.
type Log struct {
	count  uint64
	events []byte // of the open record
	names  changeNames
	record []byte
	// splits is set from feature level 16 on. closed then holds the records before the open one.
	splits bool
	closed []closedRecord
	// size is the length that the events would have in one record. Once a record is closed, unsplit has the names
	// that such a record would abbreviate.
	size    int
	unsplit changeNames
	// deletionBytes is the length of the events' Deletions, which size omits.
	deletionBytes int
	// followed holds the command's events that rules must react to, until package rule fetches them.
	followed []Followed
	// made holds the collections that the command has created, until package subscription fetches them.
	made []kv.Ref
	// edits holds the command's changes to the metadata of collections, until package subscription fetches them.
	edits []Edit
}

// closedRecord has the encoded events of a record. end is the number of the command's events up to its last one.
type closedRecord struct {
	events []byte
	end    uint64
}

// recordBytes is the size from which a record takes no further event. Pebble never splits a value, and an iterator
// holds one block of each sorted run, so a scan near the feed needs dozens of times this size. It must never change.
const recordBytes = 32 << 10

var recordBuffers command.BufferPool

// maxReusedRecords bounds the buffers that one command returns to the pool.
const maxReusedRecords = 128

// UseLevel chooses the form that the records of the running command have at a feature level. Call it right after Begin.
// Level 16 spreads the events over small records, and level 20 repeats no metadata key in a record, and stores Deletions.
func (l *Log) UseLevel(level uint64) {
	l.splits = level >= kv.Level16
	if level >= kv.Level20 {
		l.names.format = formatIndexedKeys
	}
}

// maxReusedBytes is the largest buffer of events that a Log keeps for the next command.
const maxReusedBytes = 1 << 20

// Begin discards the events of the previous command.
func (l *Log) Begin() {
	if cap(l.events) > maxReusedBytes {
		l.events, l.record = nil, nil
	}
	for _, r := range l.closed[:min(len(l.closed), maxReusedRecords)] {
		recordBuffers.Put(r.events)
	}
	l.count, l.events, l.followed, l.made, l.edits = 0, l.events[:0], nil, nil, nil
	l.splits, l.closed, l.size, l.deletionBytes = false, nil, 0, 0
	l.names.reset(formatPlainKeys)
}

// Count returns how many events the command has emitted.
func (l *Log) Count() uint64 { return l.count }

// Size returns how many bytes the events of the command take in one record. Further records repeat some names, but
// that must not push a command over its limit on written bytes. A metadata key may count once in each record.
func (l *Log) Size() int { return l.size }

// DeletionBytes returns how many bytes the Deletions of the command's events take, in addition to Size.
func (l *Log) DeletionBytes() int { return l.deletionBytes }

// Note adds a change event of the running command, and returns the event's revision, its position in the change
// feed. at holds the command's time and first revision.
func (l *Log) Note(at kv.Stamp, c *Change) (revision uint64) {
	l.collectFollowed(c)
	// The event kinds from ReplicaVouched on are internal: rules and subscriptions react to them, but the change
	// feed does not store them.
	if c.Kind >= ReplicaVouched {
		return at.Revision
	}
	if l.isRecordFull() {
		l.closeRecord()
	}
	// An event that adds no name, such as each key of a file's metadata, counts with its length in the open record.
	addsNoName := c.Ref == l.names.ref && c.RSE == "" && c.Path == "" && c.child == kv.Ref{}
	before := len(l.events)
	l.events = l.names.appendChange(l.events, c)
	if len(l.closed) == 0 || addsNoName {
		l.size += len(l.events) - before
	} else {
		l.record = l.unsplit.appendChange(l.record[:0], c)
		l.size += len(l.record)
	}

	if c.Deletion != nil && l.names.format >= formatIndexedKeys {
		end := len(l.events)
		l.events = l.names.appendDeletion(l.events, before, c.Deletion.within(MaxDeletionBytes-l.deletionBytes))
		l.deletionBytes += len(l.events) - end
	}

	l.count++
	return at.Revision + l.count - 1
}

// NoteKey equals Note with a KeyChange. It does not build that event if a shortChange encodes it.
func (l *Log) NoteKey(at kv.Stamp, ref kv.Ref, key, value string) (revision uint64) {
	if l.isRecordFull() || !l.names.shortens(ref, key) {
		c := KeyChange(ref, key, value)
		return l.Note(at, &c)
	}

	before := len(l.events)
	l.events = l.names.appendShort(l.events, key, value)
	l.size += len(l.events) - before
	l.count++
	return at.Revision + l.count - 1
}

func (l *Log) isRecordFull() bool { return l.splits && len(l.events) >= recordBytes }

func (l *Log) closeRecord() {
	if len(l.closed) == 0 {
		l.unsplit, l.names = l.names, l.unsplit
	}
	l.closed = append(l.closed, closedRecord{l.events, l.count})
	l.events = recordBuffers.Get(recordBytes + recordBytes/8)
	l.names.reset(l.unsplit.format)
}

// Records returns the keys and values of the feed records with the command's events. A value is valid until the next
// one, Note or Begin. index is the index of the log entry, and total the size of all earlier records in bytes.
func (l *Log) Records(at kv.Stamp, index, total uint64) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		h := recordHeader{format: l.names.format, index: index, time: at.Time, Total: total, issuer: at.Issuer}
		for i, done := 0, uint64(0); done < l.count; i++ {
			next := closedRecord{l.events, l.count}
			if i < len(l.closed) {
				next = l.closed[i]
			}
			h.count, done = next.end-done, next.end
			l.record = append(h.append(l.record[:0]), next.events...)
			key := changeKey(at.Revision + done - 1)
			if !yield(key, l.record) {
				return
			}
			h.Total += RecordSize(key, l.record)
		}
	}
}

// Record returns the first of Records, or nil if there are no events. Below feature level 16, it is the only one.
func (l *Log) Record(at kv.Stamp, index, total uint64) (key, value []byte) {
	for key, value = range l.Records(at, index, total) {
		break
	}
	return key, value
}
