package fsm

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/fsm/archive"
	"github.com/dapple-catalogue/dapple/fsm/disk"
)

const receivedPrefix = "received-"

// sink is the machine's raft.SnapshotSink. Another node's snapshot is streamed into it through Write. For this
// node's own snapshot, no data is written: Persist only calls markLocal.
type sink struct {
	m       *Machine
	at      position
	members membership
	id      string
	// unannounced is set if the sender did not state the snapshot's log position and membership in advance. The
	// sink then accepts any.
	unannounced bool

	// mu guards the sink's state, because the state machine may be closed while Raft is using the sink.
	mu    sync.Mutex
	local bool
	// unpack extracts the files of a received snapshot. It is nil until the first byte arrives.
	unpack *archive.Unpacker
	name   string // name of the folder that is written to
	ended  bool
}

// ID implements raft.SnapshotSink. The id is final only after Close, when it is known whether the snapshot is this
// node's own or was received from another node.
func (s *sink) ID() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.id
}

// Write implements io.Writer. It unpacks the stream of another node's snapshot.
func (s *sink) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended || s.local {
		return 0, errors.New("write to a snapshot sink that takes nothing")
	}
	if s.unpack == nil {
		s.name = s.m.folder.nextName(storePrefix)
		unpack, err := archive.NewUnpacker(s.m.folder.fs, s.m.folder.path(s.name))
		if err != nil {
			return 0, err
		}
		s.unpack = unpack
	}
	return s.unpack.Write(b)
}

// Close implements raft.SnapshotSink. When it returns, a local snapshot is on disk, and a received one
// has been checked and can be opened.
func (s *sink) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return nil
	}
	s.ended = true
	defer s.m.streams.removeStream(s)
	switch {
	case s.local:
		return s.m.persistPosition(s.at, s.members)
	case s.unpack == nil:
		return fmt.Errorf("%w: it is empty", archive.ErrMalformed)
	}
	if err := s.finishReceive(); err != nil {
		return errors.Join(err, s.m.folder.remove(s.name))
	}
	return nil
}

// finishReceive checks a snapshot that has been received completely from another node, and makes it available for
// Raft to open and restore.
func (s *sink) finishReceive() error {
	if err := s.unpack.Finish(); err != nil {
		return err
	}
	if err := disk.SyncDir(s.m.folder.fs, s.m.folder.dir); err != nil {
		return err
	}
	at, members, err := s.m.inspectStore(s.name)
	switch {
	case err != nil:
		return fmt.Errorf("%w: %w", archive.ErrMalformed, err)
	case !s.unannounced && (at != s.at || !members.equal(s.members)):
		return fmt.Errorf("%w: state at index %d of term %d with membership of %d, announced as %d, %d and %d", archive.ErrMalformed,
			at.index, at.term, members.index, s.at.index, s.at.term, s.members.index)
	}
	s.id = receivedPrefix + strings.TrimPrefix(s.name, storePrefix)
	return s.m.streams.offerReceived(&receivedSnapshot{m: s.m, id: s.id, name: s.name, at: at, members: members})
}

// Cancel implements raft.SnapshotSink. It removes the received files. After Close it does nothing.
func (s *sink) Cancel() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended {
		return nil
	}
	s.ended = true
	s.m.streams.removeStream(s)
	if s.unpack == nil {
		return nil
	}
	return errors.Join(s.unpack.Abandon(), s.m.folder.remove(s.name))
}

// receivedSnapshot is a snapshot from another node that is unpacked in a folder, but not installed yet. Reading it
// yields no bytes, because Machine.Restore uses that folder directly.
type receivedSnapshot struct {
	m       *Machine
	id      string
	name    string
	at      position
	members membership
}

func (r *receivedSnapshot) Read([]byte) (int, error) { return 0, io.EOF }

func (r *receivedSnapshot) Close() error { return nil }

// Install loads a state from a backup stream, as the type Copy produces it, into this machine, which must be empty.
// If the stream is damaged, the error is archive.ErrMalformed, and the machine stays empty.
func (m *Machine) Install(stream io.Reader) error {
	if m.AppliedIndex() > 0 {
		return errors.New("the state is not empty")
	}
	to := &sink{m: m, unannounced: true}
	if err := m.streams.addStream(to); err != nil {
		return err
	}
	if _, err := io.Copy(to, stream); err != nil {
		return errors.Join(err, to.Cancel())
	}
	if err := to.Close(); err != nil {
		return err
	}
	_, from, err := m.streams.openReceived(to.ID())
	if err != nil {
		return err
	}
	return m.Restore(from)
}
