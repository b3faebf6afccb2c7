package fsm

import (
	"errors"
	"fmt"
	"io"

	"github.com/dapple-catalogue/dapple/fsm/archive"
	"github.com/dapple-catalogue/dapple/internal/halt"

	"github.com/hashicorp/raft"
)

// Restore implements raft.FSM. It replaces the live store with a snapshot received from another node. If Raft
// passes a snapshot that was taken from the live store itself, Restore changes nothing.
func (m *Machine) Restore(stream io.ReadCloser) error {
	for {
		wrapped, ok := stream.(raft.ReadCloserWrapper)
		if !ok {
			break
		}
		stream = wrapped.WrappedReadCloser()
	}
	switch from := stream.(type) {
	case *checkpoint:
		if from.m == m {
			return m.checkUsable()
		}
	case *receivedSnapshot:
		if from.m == m {
			return m.installSnapshot(from)
		}
	}
	return fmt.Errorf("restore from %T, which is not of this state machine's snapshot store", stream)
}

// installSnapshot replaces the live store with a store received as a snapshot. An error changes nothing if it
// occurs before the pointer file, which names the live store, is rewritten.
func (m *Machine) installSnapshot(from *receivedSnapshot) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if err := m.checkUsable(); err != nil {
		return err
	}
	if m.state.terms.contradictsEntry(from.at) {
		m.latchFailure(errDiverged(from.at.index, m.state.terms.termAt(from.at.index), from.at.term))
		return m.Err()
	}
	if from.at.index <= m.state.applied.index {
		return nil // a duplicate: the state is already at or past the snapshot
	}
	name, err := m.streams.takeReceived(from)
	if err != nil {
		return err
	}
	s, st, err := m.openStore(name)
	if err != nil {
		err = fmt.Errorf("open received snapshot: %w", err)
		if errors.Is(err, errUnknownVersion) {
			// This release can never read the snapshot's format. Stop the state machine, or the leader would resend
			// the whole state forever.
			m.latchFailure(err)
		}
		return errors.Join(err, m.folder.remove(name))
	}
	if index, found := m.state.terms.forkFrom(st.terms); found {
		m.latchFailure(fmt.Errorf("%w: the leader's snapshot has other entries from index %d on", halt.ErrDiverged, index))
		return errors.Join(m.Err(), s.close(), m.folder.remove(name))
	}
	if err := m.checkReceived(st, from.at); err != nil {
		return errors.Join(err, s.close(), m.folder.remove(name))
	}
	if err := m.folder.writePointer(name); err != nil {
		// The file that names the live store may or may not have been replaced. A restart may therefore find the
		// old store or the received one, so the state machine must not continue with either.
		m.latchFailure(fmt.Errorf("switch to received snapshot: %w", err))
		return errors.Join(m.Err(), s.close())
	}
	if err := m.reader.releaseIterators(); err != nil {
		m.cfg.Logger.Warn("last read of the replaced store", "error", err)
	}
	m.reader.names.drop()
	m.reference.endGeneration()
	m.stores.replaceLive(s, m.folder)
	m.adoptStore(s, st)
	m.stats.installed.Inc()
	m.cfg.Logger.Info("installed snapshot", "index", st.applied.index, "term", st.applied.term)
	return nil
}

// checkReceived checks that the state in a received snapshot belongs to this cluster, and has been applied up to
// at, the log index and term that its sender announced.
func (m *Machine) checkReceived(st *state, at position) error {
	switch {
	case st.applied != at:
		return fmt.Errorf("%w: state at index %d of term %d, announced as %d of %d", archive.ErrMalformed,
			st.applied.index, st.applied.term, at.index, at.term)
	case m.state.clusterID != nil && (st.clusterID == nil || *st.clusterID != *m.state.clusterID):
		return fmt.Errorf("%w: state of another cluster", archive.ErrMalformed)
	}
	return nil
}
