package fsm

import (
	"errors"
	"sync"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

// sharedSnapshot is a Pebble snapshot that all views of one state share. Opening one costs about as much as
// a point read.
type sharedSnapshot struct {
	store    *store
	snapshot *pebble.Snapshot
	index    uint64
	// reference is the cache of accounts, scopes and RSEs that matches the snapshot, or nil if none is known to
	// match.
	reference *referenceGeneration
	refs      atomic.Int64
}

func (s *sharedSnapshot) release() error {
	if s.refs.Add(-1) > 0 {
		return nil
	}
	err := s.snapshot.Close()
	s.store.release()
	return err
}

// snapshotCache holds the snapshot of the current state, or nil until a view needs it.
type snapshotCache struct {
	mu      sync.Mutex
	current *sharedSnapshot
}

// sharedSnapshot returns a snapshot of the current state, which stays open until release.
func (m *Machine) sharedSnapshot() (*sharedSnapshot, error) {
	m.snapshots.mu.Lock()
	defer m.snapshots.mu.Unlock()
	if m.snapshots.current == nil {
		s, err := m.newSharedSnapshot()
		if err != nil {
			return nil, err
		}
		m.snapshots.current = s
	}
	m.snapshots.current.refs.Add(1)
	return m.snapshots.current, nil
}

// newSharedSnapshot opens a snapshot with one reference, which belongs to the cache.
func (m *Machine) newSharedSnapshot() (*sharedSnapshot, error) {
	// The cache of accounts, scopes and RSEs is replaced whenever one of them changes. It matches the snapshot only
	// if the same cache is current both before and after the snapshot is taken.
	reference := m.reference.current.Load()
	s, err := m.stores.acquire()
	if err != nil {
		return nil, err
	}
	made := &sharedSnapshot{store: s, snapshot: s.db.NewSnapshot(), reference: reference}
	made.refs.Store(1)
	if m.reference.current.Load() != reference {
		made.reference = nil
	}
	reader := dbReader{db: made.snapshot}
	value, found, err := reader.Get(kv.LocalKey(localApplied))
	if err == nil && found {
		var p position
		p, err = parsePosition(value)
		made.index = p.index
	}
	if err = errors.Join(err, reader.releaseIterators()); err != nil {
		return nil, errors.Join(err, made.release())
	}
	return made, nil
}

// invalidate makes the next view take a new snapshot. Call it after each change of the state, before
// the change is published.
func (c *snapshotCache) invalidate() error {
	c.mu.Lock()
	old := c.current
	c.current = nil
	c.mu.Unlock()
	if old == nil {
		return nil
	}
	return old.release()
}
