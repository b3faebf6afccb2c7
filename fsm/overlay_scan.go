package fsm

import (
	"bytes"
	"slices"
)

// firstWindow is the size of the first chunk of uncommitted writes that a scan copies, counted per sorted list
// (run) of such writes. It is small because many scans stop at their first key.
const firstWindow = 16

// Scan implements kv.View. It merges the overlay's uncommitted writes with the underlying store. The visit callback
// may write during the scan: Scan visits only the keys that existed when it began and have not been deleted since,
// with their current values.
func (o *overlay) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if err := o.cost.chargeSeek(low); err != nil {
		return err
	}
	m := &mergeScan{o: o, writes: o.writes, visit: visit, rest: low, high: high, window: firstWindow}
	if m.copyWindow(); m.rest != nil {
		m.high = bytes.Clone(high) // the visit callback may overwrite the caller's buffer
		o.scans = append(o.scans, m)
		defer func() { o.scans = slices.DeleteFunc(o.scans, func(other *mergeScan) bool { return other == m }) }()
	}
	if err := o.base.Scan(low, high, m.visitBaseKey); err != nil || m.stopped {
		return err
	}
	return m.visitChangesBefore(nil)
}

// beforeWrite must be called before a write to the overlay. Running scans copy the overlay's uncommitted writes in
// chunks as they advance. beforeWrite makes them copy all the rest now, before the new write modifies it.
func (o *overlay) beforeWrite() {
	for _, m := range o.scans {
		if m.rest != nil {
			m.changes, m.rest = append(m.changes, o.changesBetween(m.rest, m.high)...), nil
		}
	}
}

// changesBetween returns a copy of the overlay's uncommitted writes with keys in [low, high), in key order.
func (o *overlay) changesBetween(low, high []byte) []scannedChange {
	places := o.order.indexesBetween(o.changes, low, high)
	if len(places) == 0 {
		return nil
	}
	all := make([]scannedChange, len(places))
	for i, place := range places {
		c := &o.changes[place]
		all[i] = scannedChange{c.key, place, c.kind}
	}
	return all
}

// scannedChange is an uncommitted write of the overlay, as it was when a Scan began.
type scannedChange struct {
	key   []byte
	place int
	kind  changeKind
}

// mergeScan is the state of a running Scan, which merges the overlay's uncommitted writes with the keys of the
// underlying store.
type mergeScan struct {
	o       *overlay
	writes  int
	changes []scannedChange
	visit   func(key, value []byte) (bool, error)
	stopped bool
	// The scan copies the overlay's uncommitted writes in chunks. Those with keys in [rest, high) are not copied
	// yet, and rest is nil if none remain. The overlay keeps its writes in several sorted lists, and window is the
	// number that the next chunk takes from each list.
	rest, high []byte
	window     int
}

// copyWindow loads the next chunk of the overlay's uncommitted writes into m.changes, and doubles the chunk size.
// The scan must have visited all of the previous chunk.
func (m *mergeScan) copyWindow() {
	end := m.o.order.windowEnd(m.o.changes, m.rest, m.high, m.window)
	if end == nil {
		m.changes, m.rest = m.o.changesBetween(m.rest, m.high), nil
		return
	}
	m.changes, m.rest, m.window = m.o.changesBetween(m.rest, end), end, 2*m.window
}

// hasChange reports whether the scan has yet to visit one of the overlay's uncommitted writes. If so, the next one
// is m.changes[0].
func (m *mergeScan) hasChange() bool {
	if len(m.changes) == 0 && m.rest != nil {
		m.copyWindow()
	}
	return len(m.changes) > 0
}

// visitBaseKey is called for each key of the underlying store. To keep the merged scan in key order, it first
// visits the overlay's uncommitted writes with smaller keys.
func (m *mergeScan) visitBaseKey(key, value []byte) (bool, error) {
	if err := m.visitChangesBefore(key); err != nil || m.stopped {
		return false, err
	}
	if m.hasChange() && bytes.Equal(m.changes[0].key, key) {
		c := m.changes[0]
		m.changes = m.changes[1:]
		if c.kind != changeNone {
			return m.visitChange(c)
		}
	}
	// If the scan's callback has written anything since the scan began, it may have changed or deleted this key.
	if m.writes != m.o.writes {
		if place, ok := m.o.indexes[string(key)]; ok {
			switch c := &m.o.changes[place]; c.kind {
			case changePut:
				value = c.value
			case changeDelete:
				return true, nil
			}
		}
	}
	return m.callVisitor(key, value)
}

// visitChangesBefore passes the overlay's uncommitted writes whose keys sort before key to the scan's callback. If
// key is nil, it passes all remaining ones.
func (m *mergeScan) visitChangesBefore(key []byte) error {
	for !m.stopped && m.hasChange() && (key == nil || bytes.Compare(m.changes[0].key, key) < 0) {
		c := m.changes[0]
		m.changes = m.changes[1:]
		if _, err := m.visitChange(c); err != nil {
			return err
		}
	}
	return nil
}

// visitChange passes a key from the overlay's uncommitted writes to the scan's callback, with its current value.
// It skips a key that was absent when the scan began, or has been deleted since.
func (m *mergeScan) visitChange(c scannedChange) (bool, error) {
	now := &m.o.changes[c.place]
	if c.kind != changePut || now.kind != changePut {
		return true, nil
	}
	return m.callVisitor(now.key, now.value)
}

func (m *mergeScan) callVisitor(key, value []byte) (bool, error) {
	if err := m.o.cost.chargeRead(key, value); err != nil {
		return false, err
	}
	more, err := m.visit(key, value)
	m.stopped = m.stopped || !more || err != nil
	return more, err
}
