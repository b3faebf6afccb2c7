package fsm

import (
	"bytes"
)

// Scan implements kv.View. It visits the keys that exist when it begins and still exist, with their present values.
func (o *overlay) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if err := o.cost.seek(low); err != nil {
		return err
	}
	m := &merge{o: o, writes: o.writes, changes: o.between(low, high), visit: visit}
	if err := o.base.Scan(low, high, m.base); err != nil || m.stopped {
		return err
	}
	return m.upTo(nil)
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
}

// base takes the next key of the base.
func (m *merge) base(key, value []byte) (bool, error) {
	if err := m.upTo(key); err != nil || m.stopped {
		return false, err
	}
	if len(m.changes) > 0 && bytes.Equal(m.changes[0].key, key) {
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
	for len(m.changes) > 0 && !m.stopped && (key == nil || bytes.Compare(m.changes[0].key, key) < 0) {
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
