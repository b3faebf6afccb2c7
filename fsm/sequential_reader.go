package fsm

import (
	"bytes"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// sequentialGets is the number of reads of ascending keys in one table after which reads switch to an iterator.
	sequentialGets = 3
	// maxSteps is the maximum number of keys that the iterator steps over before it seeks instead.
	maxSteps = 8
	// An iterator is faster than point lookups only if it reaches most keys by stepping to them. Once it has needed
	// seekCredit more seeks than steps, it is dropped, and the next pausedGets keys are read by point lookups.
	seekCredit, pausedGets = 8, 256
	// maxForeignGets ends a sequence of ascending reads in one table: after this many consecutive reads of other
	// tables, that table is read by point lookups again instead of through an iterator.
	maxForeignGets = 8
)

// sequentialReader speeds up reads of ascending keys in one table, which are typical of bulk commands and
// lists. It serves them from an iterator, because the next key is usually one step away. Keys that are far
// apart are read with point lookups, which can use Bloom filters.
type sequentialReader struct {
	last    []byte // last key of the current ascending sequence
	count   int    // number of keys read so far in the current sequence of ascending keys
	foreign int    // reads of keys in other tables since the last key of the ascending sequence
	iter    *pebble.Iterator
	credit  int // seeks left before point lookups replace the iterator; each key reached without a seek adds one
	paused  int // point lookups left before the iterator is tried again
}

// getInRun reads a key through the iterator, if the key continues a sequence of ascending reads. If served is
// false, the caller must read the key itself.
func (r *sequentialReader) getInRun(db pebble.Reader, key []byte) (value []byte, found, served bool, err error) {
	if !r.continuesRun(key) {
		return nil, false, false, r.closeIter()
	}
	if r.count < sequentialGets || r.foreign > 0 {
		return nil, false, false, nil
	}
	near, err := r.seekKey(db, key)
	if err != nil || !near {
		return nil, false, false, err
	}
	if !r.iter.Valid() || !bytes.Equal(r.iter.Key(), key) {
		return nil, false, true, r.iter.Error()
	}
	value, err = r.iter.ValueAndErr()
	return value, err == nil, true, err
}

// continuesRun records a key, and reports whether it continues the current sequence of ascending reads in one table.
func (r *sequentialReader) continuesRun(key []byte) bool {
	if r.paused > 0 {
		r.paused--
		return false
	}
	if r.iter != nil && key[0] != r.last[0] && r.foreign < maxForeignGets {
		r.foreign++
		return true
	}
	continues := len(r.last) > 0 && r.last[0] == key[0] && bytes.Compare(r.last, key) <= 0
	r.last, r.foreign = append(r.last[:0], key...), 0
	if !continues {
		r.count = 0
		return false
	}
	r.count++
	return true
}

// skipKey records that a key needed no read. The few reads between such keys are far apart, so they begin no run.
func (r *sequentialReader) skipKey() {
	if r.iter == nil {
		r.count = 0
	}
}

// seekKey moves the iterator to the first key at or after key. If the keys being read are too far apart for an
// iterator to pay off, it stops using the iterator and returns false.
func (r *sequentialReader) seekKey(db pebble.Reader, key []byte) (near bool, err error) {
	switch {
	case r.iter == nil:
		r.iter, err = db.NewIter(&pebble.IterOptions{LowerBound: bytes.Clone(key), UpperBound: []byte{key[0] + 1}})
		if err != nil {
			return false, err
		}
		r.credit = seekCredit
		r.iter.SeekGE(key)
	case r.stepToKey(key):
		r.credit = min(r.credit+1, 4*seekCredit)
	case r.credit <= 0:
		r.paused = pausedGets
		return false, r.closeIter()
	default:
		r.credit--
		r.iter.SeekGE(key)
	}
	return true, nil
}

// stepToKey moves the iterator to the first key at or after key, if that takes at most maxSteps.
func (r *sequentialReader) stepToKey(key []byte) bool {
	for range maxSteps {
		if !r.iter.Valid() || bytes.Compare(r.iter.Key(), key) >= 0 {
			return true
		}
		r.iter.NextPrefix() // Next would visit every older version of the key that is still in memtables
	}
	return false
}

func (r *sequentialReader) endRun() error {
	r.last, r.count, r.paused = r.last[:0], 0, 0
	return r.closeIter()
}

func (r *sequentialReader) closeIter() error {
	if r.iter == nil {
		return nil
	}
	iter := r.iter
	r.iter, r.foreign = nil, 0
	return iter.Close()
}
