package fsm

import (
	"slices"
	"unsafe"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/command"

	"github.com/cockroachdb/pebble/v2"
)

// overlay is the changes.Tx of a batch of entries. It keeps their writes in memory until the batch is
// committed: later commands see earlier ones, and a refused command can be undone.
type overlay struct {
	base    kv.View
	indexes map[string]int // maps a key to its index in changes
	changes []change
	memory  arena

	order keyOrders
	// scans are the running range scans. Before a write, each of them copies the pending changes in the rest of its
	// range, so that the write does not affect the scan.
	scans []*mergeScan

	journal          []undo      // undo log of the running command
	cost             cost        // work and bytes that the running command has used
	noted            changes.Log // change feed events that the running command has emitted
	writes           int         // counts all writes, so that a running Scan can detect one
	referenceChanged bool        // set if the batch has changed reference data, such as accounts, scopes or RSEs
	// changedReference caches decoded accounts, scopes and RSEs once the uncommitted batch has changed any of them.
	// Each further such change resets it to nil.
	changedReference *kv.ReferenceCache
}

type changeKind byte

const (
	changeNone   changeKind = iota // a write that was rolled back; reads of the key go to the underlying store
	changePut                      // the key has a new value
	changeDelete                   // the key is deleted
)

type change struct {
	key, value []byte
	kind       changeKind
	undo       uint32 // index of the key's record in overlay.journal, the undo log; valid only if the running command has written the key
}

// undo holds a key's entry in the overlay as it was before the running command changed it, for rollback.
type undo struct {
	place int
	value []byte
	kind  changeKind
	// size is the length in bytes of the longest value that the running command has written to the key. Another
	// write to the key counts against the command's byte limit only as far as its value is longer.
	size uint32
}

// maxReusedIndexes is the largest number of keys at which the overlay reuses its key-to-change map for the next batch.
const maxReusedIndexes = 1 << 14

// maxReusedChanges is the largest number of keys at which the overlay reuses its lists of changes, which take about
// 100 bytes per key.
const maxReusedChanges = 1 << 17

func newOverlay(base kv.View) *overlay {
	return &overlay{base: base, indexes: map[string]int{}}
}

// beginCommand starts a command. Until the next call, rollback can undo its writes.
func (o *overlay) beginCommand() {
	clear(o.journal) // its values would keep the memory of earlier batches alive
	o.journal = o.journal[:0]
	o.noted.Begin()
	o.cost = cost{}
}

func (o *overlay) hasWritten() bool { return len(o.journal) > 0 || o.noted.Count() > 0 }

func (o *overlay) rollback() {
	for _, u := range slices.Backward(o.journal) {
		c := &o.changes[u.place]
		if c.value, c.kind = u.value, u.kind; kv.IsReference(c.key) {
			o.changedReference = nil
		}
	}
	o.beginCommand()
}

func (o *overlay) reset() {
	if len(o.indexes) > maxReusedIndexes {
		// Replace a large map instead of clearing it: the cost of clear depends on the map's peak size.
		o.indexes = map[string]int{}
	}
	if cap(o.changes) > maxReusedChanges {
		o.changes, o.journal, o.order = nil, nil, keyOrders{}
	}
	clear(o.indexes)
	clear(o.changes)
	clear(o.journal)
	o.changes, o.journal = o.changes[:0], o.journal[:0]
	o.order.reset()
	o.memory.reset()
	o.referenceChanged, o.changedReference = false, nil
}

func (o *overlay) size() int { return o.memory.used }

// ReferenceCache returns the cache of decoded reference data (accounts, scopes, RSEs). It is the underlying
// store's cache until the batch changes such a record, and from then on a cache of the batch's own.
func (o *overlay) ReferenceCache() *kv.ReferenceCache {
	if !o.referenceChanged {
		return kv.CacheOf(o.base)
	}
	if o.changedReference == nil {
		o.changedReference = &kv.ReferenceCache{}
	}
	return o.changedReference
}

func (o *overlay) Get(key []byte) (value []byte, found bool, err error) {
	if place, ok := o.indexes[string(key)]; ok && o.changes[place].kind != changeNone {
		c := &o.changes[place]
		value, found = c.value, c.kind == changePut
	} else if value, found, err = o.base.Get(key); err != nil {
		return nil, false, err
	}
	return value, found, o.cost.chargeRead(key, value)
}

// Spend charges the running command for work that is not a store access, converted to a number of record reads. It
// returns an error once the command exceeds its work limit. kv.Spend calls it.
func (o *overlay) Spend(records int) error {
	o.cost.objects += records
	return o.cost.chargeRecords(records)
}

// CountObjects implements kv.CountObjects.
func (o *overlay) CountObjects(n int) {
	o.cost.objects += n
	if o.cost.rate > 0 {
		_ = o.cost.chargeRecords(0) // the cost keeps the refusal
	}
}

// Foresee implements share.Foresee.
func (o *overlay) Foresee(estimate func() (share.Cost, error)) error {
	spent := o.cost
	more, err := estimate()
	if o.cost = spent; err != nil {
		return err
	}
	spent.objects += more.Objects
	spent.work += more.Records
	spent.chargeWrite(0, more.Bytes)
	o.cost.exceeded = spent.exceeded
	return o.cost.exceeded
}

// Uncharged implements kv.Uncharged.
func (o *overlay) Uncharged(read func() error) error {
	finished := o.cost.finished
	o.cost.finished = true
	defer func() { o.cost.finished = finished }()

	return read()
}

// ExemptBytes stops counting written bytes against the limit on how much one command of an account may write, until
// end is called. The bytes still count against that account's rate limit.
func (o *overlay) ExemptBytes() (end func()) {
	o.cost.exempt = true
	return func() { o.cost.exempt = false }
}

func (o *overlay) Put(key, value []byte) {
	if o.cost.exceeded == nil {
		o.writeChange(key, o.copyValue(key, value), changePut)
	}
}

// smallValue is the size up to which a value always goes into the arena.
const smallValue = 256

// copyValue copies the new value of a key. A command may write one key thousands of times, which counts only once
// against its limit. The arena would keep all these versions, so the garbage collector gets them instead.
func (o *overlay) copyValue(key, value []byte) []byte {
	if len(value) > smallValue {
		if place, known := o.indexes[string(key)]; known {
			o.memory.used += max(len(value)-len(o.changes[place].value), 0)
			return slices.Clip(slices.Clone(value))
		}
	}
	return o.memory.copy(value)
}

func (o *overlay) Delete(key []byte) {
	if o.cost.exceeded == nil {
		o.writeChange(key, nil, changeDelete)
	}
}

func (o *overlay) Note(at kv.Stamp, c changes.Change) uint64 {
	if o.cost.exceeded != nil {
		return at.Revision
	}
	before := o.noted.Size()
	revision := o.noted.Note(at, &c)
	o.cost.deletions = o.noted.DeletionBytes()
	o.cost.chargeWrite(0, o.noted.Size()-before)
	return revision
}

func (o *overlay) NoteKey(at kv.Stamp, ref kv.Ref, key, value string) uint64 {
	if o.cost.exceeded != nil {
		return at.Revision
	}

	before := o.noted.Size()
	revision := o.noted.NoteKey(at, ref, key, value)
	o.cost.chargeWrite(0, o.noted.Size()-before)
	return revision
}

func (o *overlay) Followed() []changes.Followed { return o.noted.Followed() }

func (o *overlay) Made() []kv.Ref { return o.noted.Made() }

func (o *overlay) Edits() []changes.Edit { return o.noted.Edits() }

func (o *overlay) writeChange(key, value []byte, kind changeKind) {
	o.beforeWrite()
	o.writes++
	if kv.IsReference(key) {
		o.referenceChanged, o.changedReference = true, nil
	}
	place, known := o.indexes[string(key)]
	if !known {
		place = len(o.changes)
		key = o.memory.copy(key)
		o.changes = append(o.changes, change{key: key})
		// The map key shares its bytes with key, which lies in o.memory. That is safe, because the map is cleared
		// before that memory is reused.
		o.indexes[unsafe.String(unsafe.SliceData(key), len(key))] = place
		o.order.addChange(o.changes, place)
	}
	c := &o.changes[place]
	// On the running command's first write to this key, save the key's previous state in the undo log.
	if int(c.undo) >= len(o.journal) || o.journal[c.undo].place != place {
		c.undo = uint32(len(o.journal))
		o.journal = append(o.journal, undo{place: place, value: c.value, kind: c.kind})
		o.cost.chargeWrite(1, len(key))
	}
	if u := &o.journal[c.undo]; len(value) > int(u.size) {
		o.cost.chargeWrite(0, len(value)-int(u.size))
		u.size = uint32(len(value))
	}
	c.value, c.kind = value, kind
}

// writeTo adds every change to a batch in key order, calls noted for each, and returns their number.
func (o *overlay) writeTo(batch *pebble.Batch, noted func(*change)) (keys int, err error) {
	err = o.order.visitInOrder(o.changes, func(place int) (err error) {
		c := &o.changes[place]
		switch c.kind {
		case changePut:
			err = batch.Set(c.key, c.value, nil)
		case changeDelete:
			err = batch.Delete(c.key, nil)
		default:
			return nil
		}
		if err == nil {
			noted(c)
			keys++
		}
		return err
	})
	return keys, err
}

// arena allocates copies of byte slices, which stay valid until reset.
type arena struct {
	chunk []byte
	full  [][]byte
	used  int
}

const arenaChunk = 1 << 20

var arenaChunks command.BufferPool

func (a *arena) copy(b []byte) []byte {
	if len(b) > cap(a.chunk)-len(a.chunk) {
		a.full = append(a.full, a.chunk)
		a.chunk = arenaChunks.Get(max(arenaChunk, len(b)))
	}
	start := len(a.chunk)
	a.chunk = append(a.chunk, b...)
	a.used += len(b)
	return a.chunk[start:len(a.chunk):len(a.chunk)]
}

// reset allows the memory to be used again. It keeps the last chunk, and returns some others to the pool.
func (a *arena) reset() {
	for _, chunk := range a.full[:min(len(a.full), maxReusedBytes/arenaChunk)] {
		arenaChunks.Put(chunk)
	}
	a.chunk, a.full, a.used = a.chunk[:0], nil, 0
}
