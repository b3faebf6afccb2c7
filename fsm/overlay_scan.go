package fsm

import (
	"bytes"
	"slices"
)

// firstWindow is the number of changes that a scan initially copies from each sorted run. Many scans stop at
// their first key.
const firstWindow = 16

// Scan implements kv.View. It visits the keys that exist when it begins and still exist, with their present values.
func (o *overlay) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if err := o.cost.seek(low); err != nil {
		return err
	}
	m := &merge{o: o, writes: o.writes, visit: visit, rest: low, high: high, window: firstWindow}
	if m.copyWindow(); m.rest != nil {
		m.high = bytes.Clone(high) // a visit may reuse the buffer
		o.scans = append(o.scans, m)
		defer func() { o.scans = slices.DeleteFunc(o.scans, func(other *merge) bool { return other == m }) }()
	}
	if err := o.base.Scan(low, high, m.base); err != nil || m.stopped {
		return err
	}
	return m.upTo(nil)
}

// beforeWrite lets the running scans copy all changes that they have yet to reach, because these are about to change.
func (o *overlay) beforeWrite() {
	for _, m := range o.scans {
		if m.rest != nil {
			m.changes, m.rest = append(m.changes, o.between(m.rest, m.high)...), nil
		}
	}
}

// between returns the changes with keys in [low, high) as they stand now, in order.
func (o *overlay) between(low, high []byte) []scanned {
	places := o.order.between(o.changes, low, high)
	if len(places) == 0 {
		return nil
	}
	all := make([]scanned, len(places))
	for i, place := range places {
		c := &o.changes[place]
		all[i] = scanned{c.key, place, c.kind}
	}
	return all
}

// scanned is a change as it stood when a Scan began.
type scanned struct {
	key   []byte
	place int
	kind  changeKind
}

// merge is a running Scan over the changes and the base.
type merge struct {
	o       *overlay
	writes  int
	changes []scanned
	visit   func(key, value []byte) (bool, error)
	stopped bool
	// The changes in [rest, high) are not copied yet; rest is nil if there are none. window is the size of the next copy.
	rest, high []byte
	window     int
}

// copyWindow replaces the changes, which have all been visited, with the next ones.
func (m *merge) copyWindow() {
	end := m.o.order.after(m.o.changes, m.rest, m.high, m.window)
	if end == nil {
		m.changes, m.rest = m.o.between(m.rest, m.high), nil
		return
	}
	m.changes, m.rest, m.window = m.o.between(m.rest, end), end, 2*m.window
}

// hasChange reports whether a change is left. If so, the next one is in changes.
func (m *merge) hasChange() bool {
	if len(m.changes) == 0 && m.rest != nil {
		m.copyWindow()
	}
	return len(m.changes) > 0
}

// base takes the next key of the base.
func (m *merge) base(key, value []byte) (bool, error) {
	if err := m.upTo(key); err != nil || m.stopped {
		return false, err
	}
	if m.hasChange() && bytes.Equal(m.changes[0].key, key) {
		c := m.changes[0]
		m.changes = m.changes[1:]
		if c.kind != changeNone {
			return m.change(c)
		}
	}
	if m.writes != m.o.writes { // a visit has written
		if place, ok := m.o.places[string(key)]; ok {
			switch c := &m.o.changes[place]; c.kind {
			case changePut:
				value = c.value
			case changeDelete:
				return true, nil
			}
		}
	}
	return m.call(key, value)
}

// upTo visits the changes before key, all where key is nil.
func (m *merge) upTo(key []byte) error {
	for !m.stopped && m.hasChange() && (key == nil || bytes.Compare(m.changes[0].key, key) < 0) {
		c := m.changes[0]
		m.changes = m.changes[1:]
		if _, err := m.change(c); err != nil {
			return err
		}
	}
	return nil
}

// change visits a key that the overlay held when the scan began.
func (m *merge) change(c scanned) (bool, error) {
	now := &m.o.changes[c.place]
	if c.kind != changePut || now.kind != changePut {
		return true, nil
	}
	return m.call(now.key, now.value)
}

func (m *merge) call(key, value []byte) (bool, error) {
	if err := m.o.cost.read(key, value); err != nil {
		return false, err
	}
	more, err := m.visit(key, value)
	m.stopped = m.stopped || !more || err != nil
	return more, err
}
