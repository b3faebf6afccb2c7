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
	// Stepping pays only if it reaches most keys. Once the iterator has needed seekCredit more seeks than steps, the
	// next farKeys keys count as far apart, and are looked up through the Bloom filters.
	seekCredit, farKeys = 8, 256
	// maxForeignGets ends a sequence of ascending reads in one table: after this many consecutive reads of other
	// tables, that table is read by point lookups again instead of through an iterator.
	maxForeignGets = 8
)

// sequentialReader speeds up reads of ascending keys in one table, which are typical of bulk commands and
// lists. It serves them from an iterator, because the next key is usually one step away. The iterator is also faster
// than point lookups for keys that are far apart, because it keeps the table files and their indexes open.
type sequentialReader struct {
	last    []byte // last key of the current ascending sequence
	count   int    // number of keys read so far in the current sequence of ascending keys
	foreign int    // reads of keys in other tables since the last key of the ascending sequence
	iter    *pebble.Iterator
	// credit is the number of seeks left before keys count as far apart. Each key reached without a seek adds one.
	// It is 0 while the iterator cannot step: before its first seek, and after a lookup through the Bloom filters.
	credit int
	far    int // keys left that count as far apart
}

// noteKey records a key that is about to be read. It reports whether the key belongs to a sequence of ascending
// reads in one table, and so may be passed to get.
func (r *sequentialReader) noteKey(key []byte) (inRun bool, err error) {
	if r.iter != nil && key[0] != r.last[0] && r.foreign < maxForeignGets {
		r.foreign++
		return false, nil
	}
	continues := len(r.last) > 0 && r.last[0] == key[0] && bytes.Compare(r.last, key) <= 0
	r.last, r.foreign, r.far = append(r.last[:0], key...), 0, max(r.far-1, 0)
	if !continues {
		r.count = 0
		return false, r.closeIter()
	}
	r.count++
	return r.count >= sequentialGets, nil
}

// isFar reports whether the recent keys were too far apart for stepping.
func (r *sequentialReader) isFar() bool { return r.far > 0 }

// get reads the key that noteKey has just accepted.
func (r *sequentialReader) get(db pebble.Reader, key []byte) (value []byte, found bool, err error) {
	if r.iter == nil {
		if r.iter, err = db.NewIter(&pebble.IterOptions{LowerBound: bytes.Clone(key), UpperBound: []byte{key[0] + 1}}); err != nil {
			return nil, false, err
		}
	}
	r.seekKey(key)
	if !r.iter.Valid() || !bytes.Equal(r.iter.Key(), key) {
		return nil, false, r.iter.Error()
	}
	value, err = r.iter.ValueAndErr()
	return value, err == nil, err
}

// seekKey moves the iterator to key, if that exists.
func (r *sequentialReader) seekKey(key []byte) {
	switch {
	case r.isFar():
		r.iter.SeekPrefixGE(key)
	case r.credit == 0:
		r.credit = seekCredit
		r.iter.SeekGE(key)
	case r.stepToKey(key):
		r.credit = min(r.credit+1, 4*seekCredit)
	default:
		if r.credit--; r.credit == 0 {
			r.far = farKeys
		}
		r.iter.SeekGE(key)
	}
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
	r.last, r.count, r.far = r.last[:0], 0, 0
	return r.closeIter()
}

func (r *sequentialReader) closeIter() error {
	if r.iter == nil {
		return nil
	}
	iter := r.iter
	r.iter, r.foreign, r.credit = nil, 0, 0
	return iter.Close()
}
