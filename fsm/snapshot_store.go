package fsm

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/hashicorp/raft"
)

// liveID is the Raft snapshot id that stands for the database in use. It is the only snapshot that is listed to
// Raft.
const liveID = "live"

// Snapshots returns the raft.SnapshotStore that is backed by this state machine's database. Raft must use it only
// together with this state machine.
func (m *Machine) Snapshots() raft.SnapshotStore { return &snapshotStore{m: m} }

func (s *snapshotStore) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, _ raft.Transport,
) (raft.SnapshotSink, error) {
	if version != raft.SnapshotVersionMax {
		return nil, fmt.Errorf("unsupported snapshot version %d", version)
	}
	if err := s.m.checkUsable(); err != nil {
		return nil, err
	}
	k := &sink{
		m: s.m, at: position{index, term}, id: liveID,
		members: membership{configurationIndex, slices.Clone(configuration.Servers)},
	}
	return k, s.m.streams.addStream(k)
}

// snapshotStore is a raft.SnapshotStore that keeps no copies: its only snapshot is the part of the current database
// that has been flushed to disk.
type snapshotStore struct{ m *Machine }

// List implements raft.SnapshotStore. It lists one snapshot: the part of the database that has been flushed to
// disk, and so would survive a crash now. It returns nothing for an empty database.
func (s *snapshotStore) List() ([]*raft.SnapshotMeta, error) {
	if err := s.m.checkUsable(); err != nil {
		return nil, err
	}
	live, err := s.m.stores.acquire()
	if err != nil {
		return nil, err
	}
	defer live.release()
	at, members, err := live.durablePosition()
	if err != nil || at.index == 0 {
		return nil, err
	}
	return []*raft.SnapshotMeta{snapshotMeta(liveID, at, members, 0)}, nil
}

// Open implements raft.SnapshotStore. For liveID, it makes a checkpoint of the live store, whose log index may be
// later than the one that List reported. Any other id opens a snapshot received from another node.
func (s *snapshotStore) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := s.m.checkUsable(); err != nil {
		return nil, nil, err
	}
	if id == liveID {
		return s.m.openCheckpoint()
	}
	return s.m.streams.openReceived(id)
}

func snapshotMeta(id string, at position, members membership, size int64) *raft.SnapshotMeta {
	return &raft.SnapshotMeta{
		Version: raft.SnapshotVersionMax, ID: id, Index: at.index, Term: at.term,
		Configuration: members.raftConfiguration(), ConfigurationIndex: members.index, Size: size,
	}
}

// inspectStore opens the named database read-only. It returns the index and term of the last Raft entry applied to
// it, and its Raft membership.
func (m *Machine) inspectStore(name string) (position, membership, error) {
	var broken error
	var mu sync.Mutex
	note := func(err error) {
		mu.Lock()
		defer mu.Unlock()
		broken = errors.Join(broken, err)
	}
	s, err := openStore(m.folder, name, readOnly(m.disk.ForPebble(note), m.cache, note))
	if err != nil {
		return position{}, membership{}, err
	}
	at, members, err := s.durablePosition()
	err = errors.Join(err, s.close())
	mu.Lock()
	defer mu.Unlock()
	if err = errors.Join(err, broken); err == nil && at.index == 0 {
		err = errors.New("the store is empty")
	}
	return at, members, err
}

// readOnly returns the options for opening a store read-only. failed receives Pebble's background, fatal and
// corruption errors, which reads may also return.
func readOnly(fs vfs.FS, cache *pebble.Cache, failed func(error)) storeOptions {
	return storeOptions{
		fs: fs, cache: cache, memTable: minMemTable, logger: slog.New(slog.DiscardHandler), readOnly: true,
		background: failed, fatal: failed, corrupt: func(_ string, err error) { failed(err) },
	}
}

// minMemTable is the memtable size of a read-only store.
const minMemTable = 256 << 10

// snapshotStreams tracks the snapshots being sent and received, so that Machine.Close can end them.
type snapshotStreams struct {
	mu     sync.Mutex
	closed bool
	open   []any             // the open streams: a *sink receives a snapshot, a *checkpoint sends one
	latest *receivedSnapshot // the last received snapshot, until it is installed; a newer one replaces it
}

// IsCopying reports whether the machine is writing, sending or receiving a snapshot, or holds a copy for a backup.
func (m *Machine) IsCopying() bool {
	m.streams.mu.Lock()
	defer m.streams.mu.Unlock()
	return len(m.streams.open) > 0
}

func (s *snapshotStreams) addStream(stream any) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return ErrClosed
	}
	s.open = append(s.open, stream)
	return nil
}

func (s *snapshotStreams) removeStream(stream any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(s.open, func(other any) bool { return other == stream })
}

// offerReceived keeps a snapshot received from another node, so that Raft can open and install it. It removes an
// earlier one that was never installed.
func (s *snapshotStreams) offerReceived(r *receivedSnapshot) error {
	s.mu.Lock()
	previous := s.latest
	s.latest = r
	s.mu.Unlock()
	if previous != nil {
		return r.m.folder.remove(previous.name)
	}
	return nil
}

func (s *snapshotStreams) openReceived(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.latest == nil || s.latest.id != id {
		return nil, nil, fmt.Errorf("there is no snapshot %s", id)
	}
	return snapshotMeta(id, s.latest.at, s.latest.members, 0), s.latest, nil
}

// takeReceived returns the folder of a received snapshot, which the caller then owns.
func (s *snapshotStreams) takeReceived(r *receivedSnapshot) (string, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.latest != r {
		return "", fmt.Errorf("snapshot %s is no longer there", r.id)
	}
	s.latest = nil
	return r.name, nil
}

func (s *snapshotStreams) close() {
	s.mu.Lock()
	s.closed = true
	open := s.open
	s.open = nil
	s.mu.Unlock()
	for _, stream := range open {
		switch stream := stream.(type) {
		case *sink:
			_ = stream.Cancel() // ignore the error: the node removes leftover snapshot files when it next starts
		case *checkpoint:
			_ = stream.Close()
		}
	}
}
