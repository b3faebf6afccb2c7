package fsm

import (
	"bytes"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

type dbReader struct {
	db         pebble.Reader
	stop       *atomic.Bool // if true, a Scan ends with ErrClosed; may be nil
	closer     interface{ Close() error }
	sequential sequentialReader
	// reuses makes Get and Scan keep their iterators, in seekers and idle. Only a view sets it.
	reuses  bool
	seekers tableSeekers
	// again makes Scan save its iterator in the field idle, so that the next Scan can reuse it.
	// releaseIterators closes that iterator.
	again bool
	idle  *pebble.Iterator
	// unflushed tells whether a key may be in Pebble's memtables (its writes that are not yet in table files), so
	// that most reads need not search the memtables. It is nil except in the reader that applies commands.
	unflushed *unflushedFilter
	// names tells that the store lacks a DID, without a read. It is nil except in the reader that applies commands.
	names *nameFilter
	// checksNames makes Get search the store even so, and fail if the filter was wrong.
	checksNames bool
	gaps        gapSet // key ranges known to hold no live keys; only the reader that applies commands uses them
	// emptyScans counts, by table, the searches that have found no key since the last call of widenGap.
	emptyScans [256]uint8
	// gets and scans count the searches in the store.
	gets, scans uint64
	// keys counts the keys that lookups have asked for, and that scans have visited.
	keys uint64
}

var _ kv.View = (*dbReader)(nil)

func (r *dbReader) Get(key []byte) ([]byte, bool, error) {
	r.keys++
	if err := r.releaseValue(); err != nil {
		return nil, false, err
	}
	if !r.names.isNew(key) {
		return r.searchStore(key)
	}

	r.sequential.skipKey()
	if r.checksNames {
		return nil, false, r.checkAbsent(key)
	}
	return nil, false, nil
}

// checkAbsent fails if the store has a key. It relies on none of the reader's filters and iterators.
func (r *dbReader) checkAbsent(key []byte) error {
	_, closer, err := r.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(fmt.Errorf("%w: %x", errNameMissed, key), closer.Close())
}

// searchStore reads a key in the cheapest way that applies to it.
func (r *dbReader) searchStore(key []byte) ([]byte, bool, error) {
	if value, found, served, err := r.sequential.getInRun(r.db, key); served || err != nil {
		return value, found, err
	}
	if r.unflushed != nil && !r.unflushed.mayContain(key) {
		return r.unflushed.getFlushed(key)
	}
	r.gets++
	if r.reuses {
		if value, found, served, err := r.seekers.seekValue(r.db, key); served {
			return value, found, err
		}
	}
	value, closer, err := r.db.Get(key)
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	r.closer = closer
	return value, true, nil
}

// releaseIterators releases the iterators and values that reads hold. A reader of a database sees newer writes only
// after this call.
func (r *dbReader) releaseIterators() error {
	idle := r.idle
	r.idle = nil
	err := errors.Join(r.releaseValue(), r.sequential.endRun(), r.seekers.closeAll(), r.unflushed.closeIterator())
	if idle != nil {
		err = errors.Join(err, idle.Close())
	}
	return err
}

func (r *dbReader) releaseValue() error {
	if r.closer == nil {
		return nil
	}
	closer := r.closer
	r.closer = nil
	return closer.Close()
}

func (r *dbReader) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if !r.again {
		return r.scanRange(low, high, visit, nil)
	}
	high = bytes.Clone(high) // the visit callback may overwrite the caller's buffer
	empty := &emptyRange{gaps: &r.gaps, low: bytes.Clone(low)}
	keys, scans := r.keys, r.scans
	if err := r.scanBetweenGaps(low, high, visit, empty); err != nil {
		return err
	}
	if empty.stopped {
		return nil
	}
	if r.keys == keys && r.scans > scans && len(low) > 0 {
		count := &r.emptyScans[low[0]]
		if *count = (*count + 1) % emptyScansPerGap; *count == 0 {
			return r.widenGap(empty, high)
		}
	}
	empty.endAt(high)
	return nil
}

// emptyScansPerGap is the number of searches without a result in one table, of which the last calls widenGap. That
// call costs one more search.
const emptyScansPerGap = 4

// widenGap records a range without keys, which ends at high, as a gap that reaches to the next key of its table. To
// find that a range is empty, Pebble decompresses the block behind it. If that block has a value of megabytes, such as
// the events of a bulk command, it does not fit into a small cache. A bulk command would decompress it for each file.
func (r *dbReader) widenGap(empty *emptyRange, high []byte) error {
	empty.steps += minGapSteps
	end := kv.PrefixEnd(empty.low[:1])
	if high == nil || bytes.Compare(high, end) >= 0 {
		empty.endAt(high)
		return nil
	}
	if err := r.scanBetweenGaps(high, end, func(_, _ []byte) (bool, error) { return false, nil }, empty); err != nil {
		return err
	}
	if !empty.stopped {
		empty.endAt(end)
	}
	return nil
}

// scanBetweenGaps visits the parts of a key range that are not known to be empty.
func (r *dbReader) scanBetweenGaps(low, high []byte, visit func(key, value []byte) (bool, error), empty *emptyRange) error {
	for {
		from, to, found := r.gaps.Next(low, high)
		if !found {
			return nil
		}
		empty.skipped = empty.skipped || !bytes.Equal(from, low)
		if err := r.scanRange(from, to, visit, empty); err != nil || empty.stopped {
			return err
		}
		if low = to; bytes.Equal(to, high) {
			return nil
		}
		empty.skipped = true
	}
}

// emptyRange is the key range in which a command's scan has found no live key so far. If it has many deleted keys,
// it is recorded as a gap, which later scans skip.
type emptyRange struct {
	gaps    *gapSet
	low     []byte
	steps   int  // number of deleted keys that the scan's iterator has stepped over in this range
	skipped bool // the range includes keys that the scan skipped because they were known to be deleted
	stopped bool // the scan's visitor has ended the scan
}

// endAt closes the current range of deleted keys at key, and starts a new range after it. If stepping over the
// deleted keys was costly, it records the closed range as a gap that later scans skip.
func (e *emptyRange) endAt(key []byte) {
	if e.steps >= minGapSteps || e.skipped && e.steps > 0 {
		e.gaps.Add(e.low, key, e.steps)
	}
	e.low, e.steps, e.skipped = append(append(e.low[:0], key...), 0), 0, false
}

// scanRange visits a key range with one iterator. empty tracks ranges without live keys, and is nil except in the
// reader that applies commands.
func (r *dbReader) scanRange(low, high []byte, visit func(key, value []byte) (bool, error), empty *emptyRange) error {
	iter, err := r.takeIterator(low, high)
	if err != nil {
		return err
	}
	r.scans++
	err = r.visitAll(iter, visit, empty)
	if (r.again || r.reuses) && r.idle == nil && iter.Error() == nil {
		r.idle = iter
		return err
	}
	if closing := iter.Close(); err == nil {
		err = closing // report the error of Close only if the scan itself succeeded
	}
	return err
}

// takeIterator returns an iterator for a scan. It reuses the idle one, because creating an iterator
// costs more than most scans.
func (r *dbReader) takeIterator(low, high []byte) (*pebble.Iterator, error) {
	if r.idle == nil {
		return r.db.NewIter(&pebble.IterOptions{LowerBound: low, UpperBound: high})
	}
	iter := r.idle
	r.idle = nil // the visit callback may start a nested scan, which needs its own iterator
	iter.SetBounds(low, high)
	return iter, nil
}

func (r *dbReader) visitAll(iter *pebble.Iterator, visit func(key, value []byte) (bool, error), empty *emptyRange) error {
	var counted int
	if empty != nil {
		counted = stepsOf(iter)
	}
	for valid := iter.First(); ; valid = iter.Next() {
		if empty != nil {
			steps := stepsOf(iter)
			// Count the deleted keys that Pebble's iterator has stepped over: if there are many, their key range is
			// remembered, and later scans skip it. The "+1" keeps the next step from being counted, because it
			// leaves a key that is not deleted.
			empty.steps, counted = empty.steps+max(steps-counted, 0), steps+1
		}
		if !valid {
			return iter.Error()
		}
		if r.stop != nil && r.stop.Load() {
			return ErrClosed
		}
		r.keys++
		value, err := iter.ValueAndErr()
		if err != nil {
			return err
		}
		if empty != nil {
			empty.endAt(iter.Key())
		}
		if more, err := visit(iter.Key(), value); err != nil || !more {
			if empty != nil {
				empty.stopped = true
			}
			return err
		}
	}
}

func stepsOf(iter *pebble.Iterator) int {
	return iter.Stats().ForwardStepCount[pebble.InternalIterCall]
}

// commandReader reads the live store for commands, beneath the overlay that holds their uncommitted writes. It
// takes reference data and RSE counters from memory. Only commits change the store, so the cached reference data
// always matches it.
type commandReader struct {
	*dbReader
	reference *referenceData
	counters  rseCounters
}

func (r commandReader) Get(key []byte) ([]byte, bool, error) {
	if !isRSECounter(key) {
		return readThrough(r.reference.ofApply, r.dbReader, key)
	}
	if value, known := r.counters[string(key)]; known {
		return value, value != nil, nil
	}
	value, found, err := r.dbReader.Get(key)
	if err == nil {
		r.counters.remember(key, value, found)
	}
	return value, found, err
}

// ReferenceCache returns apply's own cache of decoded, rarely changing records such as accounts, scopes and RSEs. It
// returns nil while one of these records is being changed.
func (r commandReader) ReferenceCache() *kv.ReferenceCache {
	return r.reference.ofApply.memoOrNil()
}

// rseCounters caches the committed file and byte counters of the RSEs and of their trash, by store key. The value
// is nil for a counter that does not exist. Only the goroutine that applies log entries uses it.
type rseCounters map[string][]byte

// isRSECounter reports whether rseCounters caches a key. Every registration reads both kinds of counters.
func isRSECounter(key []byte) bool {
	return kv.IsCounter(key) || len(key) > 0 && key[0] == kv.TableTrashSize
}

func (c rseCounters) remember(key, value []byte, exists bool) {
	if exists {
		c[string(key)] = append([]byte{}, value...)
	} else {
		c[string(key)] = nil
	}
}

// recordChange updates the cached RSE counters with a write or deletion that is about to be committed.
func (c rseCounters) recordChange(written *change) {
	if isRSECounter(written.key) {
		c.remember(written.key, written.value, written.kind == changePut)
	}
}
