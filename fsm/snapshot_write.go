package fsm

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Snapshot implements raft.FSM. The database on disk serves as the snapshot, so Snapshot only starts flushing it.
// The returned snapshot's Persist method waits for that flush.
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.checkUsable(); err != nil {
		return nil, err
	}
	s, err := m.stores.acquire()
	if err != nil {
		return nil, err
	}
	flushed, err := s.db.AsyncFlush()
	if err != nil {
		s.release()
		return nil, err
	}
	return &flushSnapshot{m: m, store: s, done: flushed, observe: m.stats.timeSnapshot()}, nil
}

// flushSnapshot is the machine's raft.FSMSnapshot. It writes nothing, and only waits for a flush.
type flushSnapshot struct {
	m     *Machine
	store *store
	done  <-chan struct{}
	// observe records the snapshot's duration in the metrics.
	observe func()
}

// Persist implements raft.FSMSnapshot. It waits for the flush and writes no data to the sink, because the
// flushed store itself is the snapshot.
func (f *flushSnapshot) Persist(to raft.SnapshotSink) error {
	defer f.Release() // raft.RecoverCluster never calls Release
	s, ok := to.(*sink)
	if !ok || s.m != f.m {
		return fmt.Errorf("snapshot sink of another store: %T", to)
	}
	if err := f.m.awaitFlush(f.done); err != nil {
		return err
	}
	if err := s.markLocal(); err != nil {
		return err
	}
	f.observe()
	return nil
}

func (f *flushSnapshot) Release() {
	if f.store != nil {
		f.store.release()
		f.store = nil
	}
}

func (m *Machine) awaitFlush(done <-chan struct{}) error {
	select {
	case <-done:
		return m.Err() // Pebble reports a failed flush as a background error before it closes done
	case <-m.failure.reached:
		return m.Err()
	}
}

// persistPosition writes the log position and Raft membership of this node's own snapshot into the database, and
// waits until they are on disk. The database may lack both: Raft does not pass every log entry to the state
// machine, and raft.RecoverCluster sets a membership that is in no log entry.
func (m *Machine) persistPosition(at position, members membership) error {
	changed, err := m.commitPosition(at, members)
	if err != nil {
		return err
	}
	s, err := m.stores.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	if changed {
		if err := m.flushStore(s); err != nil {
			return err
		}
	}
	have, _, err := s.durablePosition()
	if err == nil && have.index < at.index {
		err = fmt.Errorf("flushed up to index %d, the snapshot is at %d", have.index, at.index)
	}
	return errors.Join(err, m.Err())
}

func (m *Machine) commitPosition(at position, members membership) (changed bool, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.checkUsable(); err != nil {
		return false, err
	}
	if m.state.applied.index < at.index {
		m.state.advanceTo(at)
		changed = true
	}
	if m.state.members.index <= at.index && !m.state.members.equal(members) {
		m.state.members, m.state.membersChanged, changed = members, true, true
	}
	if !changed {
		return false, nil
	}
	if err := m.commitBatch(); err != nil {
		m.latchFailure(fmt.Errorf("settle snapshot at index %d: %w", at.index, err))
		return false, m.Err()
	}
	return true, nil
}

// markLocal tells the sink that the snapshot is this node's own flushed store, so no data will be written to the sink.
func (s *sink) markLocal() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended || s.unpack != nil {
		return errors.New("snapshot sink is in use")
	}
	s.local = true
	return nil
}
