package raftlog

import (
	"errors"
	"runtime"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// RaftStore is Raft's log and stable store. Raft panics if it cannot read an entry to apply or cannot store its
// term or vote, and a panic's exit code is the same as that for an invalid command-line flag. RaftStore fails the
// node instead, so that it stops in order, and ends the Raft goroutine that hit the error.
type RaftStore struct {
	*Store
	fail func(error)
}

// ForRaft returns the store as Raft uses it. fail gets the errors after which the node must stop.
func ForRaft(s *Store, fail func(error)) RaftStore { return RaftStore{s, fail} }

var (
	_ raft.LogStore    = RaftStore{}
	_ raft.StableStore = RaftStore{}
)

// exitIfFatal stops the node and ends the calling goroutine if err shows that the Raft log is damaged, or if the
// caller marks err as fatal. Raft would panic at such an error, or never recover. Otherwise it returns err.
func (s RaftStore) exitIfFatal(fatal bool, err error) error {
	if err == nil || isBenign(err) || !fatal && !errors.Is(err, halt.ErrLogDamaged) {
		return err
	}
	s.fail(err)
	runtime.Goexit()
	return err
}

// FirstIndex implements raft.LogStore.
func (s RaftStore) FirstIndex() (uint64, error) {
	index, err := s.Store.FirstIndex()
	return index, s.exitIfFatal(false, err)
}

// LastIndex implements raft.LogStore.
func (s RaftStore) LastIndex() (uint64, error) {
	index, err := s.Store.LastIndex()
	return index, s.exitIfFatal(false, err)
}

// GetLog implements raft.LogStore.
func (s RaftStore) GetLog(index uint64, l *raft.Log) error {
	return s.exitIfFatal(true, s.Store.GetLog(index, l))
}

// StoreLog implements raft.LogStore.
func (s RaftStore) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs implements raft.LogStore. It returns errors from which Raft can recover, such as a full disk. If the
// failed write leaves Raft relying on entries that the log lacks (ErrMustRestart), it stops the node instead.
func (s RaftStore) StoreLogs(logs []*raft.Log) error {
	err := s.Store.StoreLogs(logs)
	return s.exitIfFatal(errors.Is(err, ErrMustRestart), err)
}

// DeleteRange implements raft.LogStore.
func (s RaftStore) DeleteRange(low, high uint64) error {
	err := s.Store.DeleteRange(low, high)
	return s.exitIfFatal(errors.Is(err, ErrMustRestart), err)
}

// The keys of Raft's stable store.
const keyTerm, keyVoteTerm, keyVoteCandidate = "CurrentTerm", "LastVoteTerm", "LastVoteCand"

// Set implements raft.StableStore. Raft stores a vote in two calls: SetUint64 with the term, and then Set with the
// candidate. For crash safety, SetUint64 only remembers that term, and Set writes it after the candidate.
func (s RaftStore) Set(key, value []byte) error {
	err := s.Store.Set(key, value)
	if err == nil && string(key) == keyVoteCandidate {
		if term := s.voteTerm.Swap(0); term > 0 {
			err = s.Store.SetUint64([]byte(keyVoteTerm), term)
		}
	}
	return s.exitIfFatal(true, err)
}

// Get implements raft.StableStore.
func (s RaftStore) Get(key []byte) ([]byte, error) {
	value, err := s.Store.Get(key)
	return value, s.exitIfFatal(false, err)
}

// SetUint64 implements raft.StableStore.
//
// Raft stores the term of a vote first, and then the candidate. A crash in between would give the
// new vote to the previous candidate, so the term waits for Set. A crash then gives the previous
// vote to the new candidate, which does no harm: the stored current term is later than that vote.
//
// Raft also stores its current term again whenever a candidate becomes a follower. That write is
// left out.
func (s RaftStore) SetUint64(key []byte, value uint64) error {
	switch {
	case string(key) == keyVoteTerm:
		s.voteTerm.Store(value)
		return nil
	case string(key) == keyTerm && value > 0 && s.storedTerm.Swap(value) == value:
		return nil
	}
	return s.exitIfFatal(true, s.Store.SetUint64(key, value))
}

// GetUint64 implements raft.StableStore.
func (s RaftStore) GetUint64(key []byte) (uint64, error) {
	value, err := s.Store.GetUint64(key)
	return value, s.exitIfFatal(false, err)
}

// BootstrapStore records the first error of the store, because raft.BootstrapCluster drops the cause of its
// errors.
type BootstrapStore struct {
	*Store
	err error
}

// ForBootstrap returns the store as raft.BootstrapCluster uses it.
func ForBootstrap(s *Store) *BootstrapStore { return &BootstrapStore{Store: s} }

// Cause returns the first error of the store, nil for none.
func (s *BootstrapStore) Cause() error { return s.err }

// StoreLog implements raft.LogStore.
func (s *BootstrapStore) StoreLog(l *raft.Log) error { return s.recordFirstError(s.Store.StoreLog(l)) }

// SetUint64 implements raft.StableStore.
func (s *BootstrapStore) SetUint64(key []byte, value uint64) error {
	return s.recordFirstError(s.Store.SetUint64(key, value))
}

func (s *BootstrapStore) recordFirstError(err error) error {
	if s.err == nil {
		s.err = err
	}
	return err
}
