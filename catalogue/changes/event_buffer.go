package changes

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Log collects and encodes the events of the running command. Every implementation of Tx has one. It is not
// safe for concurrent use.
type Log struct {
	count  uint64
	events []byte
	names  changeNames
	record []byte
	// followed holds the command's events that rules must react to, until package rule fetches them.
	followed []Followed
	// made holds the collections that the command has created, until package subscription fetches them.
	made []kv.Ref
	// edits holds the command's changes to the metadata of collections, until package subscription fetches them.
	edits []Edit
}

// maxReusedBytes is the largest buffer of events that a Log keeps for the next command.
const maxReusedBytes = 1 << 20

// Begin discards the events of the previous command.
func (l *Log) Begin() {
	if cap(l.events) > maxReusedBytes {
		l.events, l.record = nil, nil
	}
	l.count, l.events, l.followed, l.made, l.edits = 0, l.events[:0], nil, nil, nil
	l.names.reset()
}

// Count returns how many events the command has emitted.
func (l *Log) Count() uint64 { return l.count }

// Size returns how many bytes the events of the command take in the feed.
func (l *Log) Size() int { return len(l.events) }

// Note adds a change event of the running command, and returns the event's revision, its position in the change
// feed. at holds the command's time and first revision.
func (l *Log) Note(at kv.Stamp, c *Change) (revision uint64) {
	l.collectFollowed(c)
	// The event kinds from ReplicaVouched on are internal: rules and subscriptions react to them, but the change
	// feed does not store them.
	if c.Kind >= ReplicaVouched {
		return at.Revision
	}
	l.events = l.names.appendChange(l.events, c)
	l.count++
	return at.Revision + l.count - 1
}

// Record returns the key and value of the feed record with the command's events, or nil if there are none. Both are
// valid until Begin. index is the index of the log entry, and total the size of all earlier records in bytes.
func (l *Log) Record(at kv.Stamp, index, total uint64) (key, value []byte) {
	if l.count == 0 {
		return nil, nil
	}
	h := recordHeader{index: index, time: at.Time, Total: total, issuer: at.Issuer, count: l.count}
	l.record = h.append(l.record[:0])
	l.record = append(l.record, l.events...)
	return changeKey(at.Revision + l.count - 1), l.record
}
