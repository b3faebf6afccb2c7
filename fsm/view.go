package fsm

import (
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// View is a read-only snapshot of the catalogue at one index. It keeps old data on disk, so close it
// soon. It must not be used concurrently.
type View struct {
	snapshot  *sharedSnapshot // nil once closed
	reader    dbReader
	index     uint64
	reference *referenceGeneration // cached accounts, scopes and RSEs that match the snapshot, or nil
	stats     *metrics
	// indexed is set once the view has scanned the metadata index. Its next lookups are ascending but far apart,
	// so they reuse iterators.
	indexed bool
	// value is a copy of the last such lookup's result, which must outlive ReleaseIterators.
	value []byte
}

var _ kv.View = (*View)(nil)

// View returns a view of the current state, the failure that stopped the machine, or ErrClosed.
func (m *Machine) View() (*View, error) {
	if err := m.Err(); err != nil {
		return nil, err
	}
	s, err := m.sharedSnapshot()
	if err != nil {
		return nil, err
	}
	m.stats.views.Add(1)
	reader := dbReader{db: s.snapshot, stop: &m.stores.closing}
	return &View{snapshot: s, reader: reader, index: s.index, reference: s.reference, stats: m.stats}, nil
}

// Index returns the log index of the last entry whose effect the view shows.
func (v *View) Index() uint64 { return v.index }

// Generation returns a number that identifies the version of the view's reference data, such as accounts and RSEs.
// It returns 0 if the version is not known.
func (v *View) Generation() uint64 {
	if v.reference == nil {
		return 0
	}
	return v.reference.number
}

// ReferenceCache returns the cache of decoded accounts, scopes and RSEs that matches the view. It returns nil if it
// is not known which version of these records the view shows.
func (v *View) ReferenceCache() *kv.ReferenceCache { return v.reference.memoOrNil() }

// Get implements kv.View. On a closed view it returns ErrClosed.
func (v *View) Get(key []byte) (value []byte, found bool, err error) {
	if v.snapshot == nil {
		return nil, false, ErrClosed
	}
	v.reader.reuses = v.indexed
	value, found, err = readThrough(v.reference, &v.reader, key)
	if v.reader.reuses && found {
		v.value = append(v.value[:0], value...)
		value = v.value
	}
	return value, found, err
}

// Scan implements kv.View. On a closed view or machine it returns ErrClosed.
func (v *View) Scan(low, high []byte, visit func(key, value []byte) (more bool, err error)) error {
	if v.snapshot == nil {
		return ErrClosed
	}
	if len(low) > 0 && low[0] == kv.TableMetadataIndex {
		v.indexed = true
	}
	return v.reader.Scan(low, high, visit)
}

// ReleaseIterators closes the iterators that an indexed query keeps between its reads. Call it before a long wait,
// because they keep flushed memtables in memory. The view, its running scans and its last value stay valid.
func (v *View) ReleaseIterators() error {
	if !v.reader.reuses {
		return nil
	}
	return v.reader.releaseIterators()
}

// Close releases the view. Further calls do nothing. Do not call it from a visit of Scan.
func (v *View) Close() error {
	if v.snapshot == nil {
		return nil
	}
	err := errors.Join(v.reader.releaseIterators(), v.snapshot.release())
	v.snapshot = nil
	v.stats.keysRead.Add(v.reader.keys)
	v.stats.views.Add(-1)
	v.stats.reads.Add(v.reader.gets + v.reader.scans)
	return err
}
