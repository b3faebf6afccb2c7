package fsm

import (
	"bytes"
	"errors"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

type dbReader struct {
	db         pebble.Reader
	stop       *atomic.Bool // ends a Scan; nil never does
	closer     interface{ Close() error }
	sequential sequentialReader
	// again keeps the iterator of a Scan for the next one, until done. idle is that iterator, or nil.
	again bool
	idle  *pebble.Iterator
	// unflushed saves the writer's reader lookups in memtables; nil for other readers.
	unflushed *unflushed
	gaps      gaps // of the idle iterator
	// gets and scans count the searches in the store.
	gets, scans uint64
}

var _ kv.View = (*dbReader)(nil)

func (r *dbReader) Get(key []byte) ([]byte, bool, error) {
	if err := r.release(); err != nil {
		return nil, false, err
	}
	if value, found, served, err := r.sequential.get(r.db, key); served || err != nil {
		return value, found, err
	}
	if r.unflushed != nil && !r.unflushed.holds(key) {
		return r.unflushed.get(key)
	}
	r.gets++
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

// done releases everything that reads hold. A reader of a database sees newer writes only after done.
func (r *dbReader) done() error {
	idle := r.idle
	r.idle, r.gaps = nil, nil
	err := errors.Join(r.release(), r.sequential.end(), r.unflushed.done())
	if idle != nil {
		err = errors.Join(err, idle.Close())
	}
	return err
}

func (r *dbReader) release() error {
	if r.closer == nil {
		return nil
	}
	closer := r.closer
	r.closer = nil
	return closer.Close()
}

func (r *dbReader) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	low, empty := r.gaps.skip(low, high)
	if empty {
		return nil
	}
	iter, err := r.iterator(low, high)
	if err != nil {
		return err
	}
	r.scans++
	r.first(iter, low, high)
	err = r.scan(iter, visit)
	if r.again && r.idle == nil && iter.Error() == nil {
		r.idle = iter
		return err
	}
	if closing := iter.Close(); err == nil {
		err = closing // a visitor's own error stays as it is
	}
	return err
}

// iterator returns an iterator for a scan. Creating one costs more than most scans.
func (r *dbReader) iterator(low, high []byte) (*pebble.Iterator, error) {
	if r.idle == nil {
		return r.db.NewIter(&pebble.IterOptions{LowerBound: low, UpperBound: high})
	}
	iter := r.idle
	r.idle = nil // a visit may scan too
	iter.SetBounds(low, high)
	return iter, nil
}

// first moves an iterator to its first key. The writer remembers where that has stepped over many deleted keys.
func (r *dbReader) first(iter *pebble.Iterator, low, high []byte) {
	if !r.again {
		iter.First()
		return
	}
	iter.ResetStats()
	if iter.First() {
		high = iter.Key()
	}
	if iter.Stats().ForwardStepCount[pebble.InternalIterCall] >= gapSteps && iter.Error() == nil && high != nil && len(r.gaps) < maxGaps {
		r.gaps = append(r.gaps, gap{bytes.Clone(low), bytes.Clone(high)})
	}
}

const gapSteps, maxGaps = 64, 32

// gap is a range [low, high) that has only deleted keys. The store steps over each of these until it has compacted them,
// and a command may look for the head of one queue a thousand times.
type gap struct{ low, high []byte }

type gaps []gap

// skip returns where a scan can begin instead of low, and whether it has no keys at all.
func (all gaps) skip(low, high []byte) (from []byte, empty bool) {
	for _, g := range all {
		if bytes.Compare(g.low, low) <= 0 && bytes.Compare(low, g.high) < 0 {
			low, empty = g.high, high != nil && bytes.Compare(g.high, high) >= 0
		}
	}
	return low, empty
}

func (r *dbReader) scan(iter *pebble.Iterator, visit func(key, value []byte) (bool, error)) error {
	for valid := iter.Valid(); valid; valid = iter.Next() {
		if r.stop != nil && r.stop.Load() {
			return ErrClosed
		}
		value, err := iter.ValueAndErr()
		if err != nil {
			return err
		}
		if more, err := visit(iter.Key(), value); err != nil || !more {
			return err
		}
	}
	return iter.Error()
}

// commandReader reads the live store for commands, under the overlay. It takes reference data and RSE counters from
// memory. Only commits change the store, so the current generation of reference data always matches.
type commandReader struct {
	*dbReader
	reference *referenceData
	counters  rseCounters
}

func (r commandReader) Get(key []byte) ([]byte, bool, error) {
	if kv.IsCounter(key) {
		if value, known := r.counters[string(key)]; known {
			return value, true, nil
		}
	}
	return readThrough(r.reference.current.Load(), r.dbReader, key)
}

// ReferenceCache returns the decoded reference data, or nil while it is changing.
func (r commandReader) ReferenceCache() *kv.ReferenceCache {
	return r.reference.current.Load().memoOrNil()
}

// rseCounters are the counters of RSEs as last committed, by key. Only apply uses them.
type rseCounters map[string][]byte

// update takes a change that is about to be committed.
func (c rseCounters) update(written *change) {
	switch {
	case !kv.IsCounter(written.key):
	case written.kind == changePut:
		c[string(written.key)] = bytes.Clone(written.value)
	default:
		delete(c, string(written.key))
	}
}
