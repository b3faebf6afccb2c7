package txtest

import (
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/test/kit/valuesize"
)

// Tx is an in-memory changes.Tx whose change feed is stored as the state machine stores it. Use
// New; the zero value is not ready. Tx is not safe for concurrent use.
type Tx struct {
	// MemStore holds the records. Its counter Writes also counts each event that a command emits, so that a test can
	// check that a refused command has changed neither the store nor the change feed.
	*kv.MemStore
	// changes buffers the change feed events of the current command, and running holds that command's revision and
	// time. The events are stored when the feed is read, or when the next command emits an event.
	changes changes.Log
	running kv.Stamp
	before  uint64 // size of the change feed in bytes before the current command
	through uint64 // revision of the last event that was deleted from the start of the change feed
}

// New returns an empty store.
func New() *Tx {
	t := &Tx{MemStore: kv.NewMemStore()}
	t.changes.Begin()
	return t
}

// Clone returns an independent copy of the store.
func (t *Tx) Clone() *Tx {
	total := t.flushEvents()
	return &Tx{MemStore: t.MemStore.Clone(), running: t.running, before: total, through: t.through}
}

// Get implements View.
func (t *Tx) Get(key []byte) ([]byte, bool, error) {
	if string(key) == string(kv.SystemKey(changes.SystemFeed)) {
		t.flushEvents()
	}
	return t.MemStore.Get(key)
}

// Scan implements View. It visits the keys that existed when it began and still exist.
func (t *Tx) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if len(low) > 0 && low[0] == kv.TableChange {
		t.flushEvents()
	}
	return t.MemStore.Scan(low, high, visit)
}

// Put implements kv.Writer. From feature level 16 on, it panics at a value that is too large for its table.
func (t *Tx) Put(key, value []byte) {
	if err := valuesize.Check(t.MemStore, key, value); err != nil {
		panic(err)
	}
	t.MemStore.Put(key, value)
}

// Note implements changes.Tx.
func (t *Tx) Note(at kv.Stamp, c changes.Change) uint64 {
	t.Writes++
	if at != t.running {
		t.before = t.flushEvents()
		t.changes.Begin()
		t.running = at
		level, _ := kv.FeatureLevel(t.MemStore)
		t.changes.UseLevel(level)
	}
	return t.changes.Note(at, &c)
}

// NoteKey implements changes.Tx.
func (t *Tx) NoteKey(at kv.Stamp, ref kv.Ref, key, value string) uint64 {
	return t.Note(at, changes.KeyChange(ref, key, value))
}

// Followed implements changes.Tx.
func (t *Tx) Followed() []changes.Followed { return t.changes.Followed() }

// Made implements changes.Tx.
func (t *Tx) Made() []kv.Ref { return t.changes.Made() }

// Edits implements changes.Tx.
func (t *Tx) Edits() []changes.Edit { return t.changes.Edits() }

// Revision returns the revision of the last emitted event.
func (t *Tx) Revision() uint64 { return t.running.Revision + max(t.changes.Count(), 1) - 1 }

// Trim deletes the change feed's events up to a revision, as the state machine does when it trims the feed.
func (t *Tx) Trim(through uint64) {
	t.through = through
	low, high := changes.Range(through)
	t.writeUncounted(func() {
		// The error is ignored because a scan of the in-memory store cannot fail.
		_ = t.MemStore.Scan(low, high, func(key, _ []byte) (bool, error) {
			t.Delete(key)
			return true, nil
		})
	})
	t.flushEvents()
}

// flushEvents stores the events of the running command and returns the size of the change feed in bytes.
func (t *Tx) flushEvents() uint64 {
	feed := changes.Feed{Through: t.through, Total: t.before}
	for key, value := range t.changes.Records(t.running, t.running.Revision, t.before) {
		feed.Total += changes.RecordSize(key, value)
		t.writeUncounted(func() {
			if t.Revision() > t.through {
				t.MemStore.Put(key, value)
			}
			changes.PutFeed(t, feed)
		})
	}
	return feed.Total
}

// writeUncounted runs write without adding to the counter Writes, with which tests check what a command has
// written. It is for writes to the change feed, which in production the state machine makes, not the command.
func (t *Tx) writeUncounted(write func()) {
	writes := t.Writes
	write()
	t.Writes = writes
}
