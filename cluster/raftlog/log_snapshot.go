package raftlog

import (
	"context"
	"errors"
	"math"

	"github.com/hashicorp/raft"
)

// A log that lacks the last entry of an installed snapshot must be discarded (figure 13 of the Raft paper), but
// Raft v1.7.3 keeps it. Some of its entries may never have been committed. The node would archive them, and as a
// leader send them as committed ones.

// DropReplaced removes the log entries that an installed snapshot has replaced. index and term identify the last
// entry that the state machine has applied. If the log has that entry, nothing is removed. Otherwise the entries up
// to index are removed. Later entries stay, because a running Raft relies on them and replaces them itself.
func (s *Store) DropReplaced(index, term uint64) error {
	replaced, err := s.isReplaced(index, term)
	if err != nil || !replaced {
		return err
	}
	return s.deleteInBolt(0, index)
}

// DropForeign removes Raft log entries that conflict with the state machine, whose last applied entry has the given
// index and term. Terms never decrease within a log, so if the entry after index has an earlier term, it empties
// the log. Otherwise it removes only the entries that an installed snapshot has replaced. Call it only while Raft
// is not running.
func (s *Store) DropForeign(index, term uint64) error {
	next, err := s.termAt(index + 1)
	if err != nil {
		return err
	}
	if next == 0 || next >= term {
		return s.DropReplaced(index, term)
	}
	return s.deleteInBolt(0, math.MaxUint64)
}

// Tidy verifies the checksums of the log entries up to index, the last entry that the state machine has applied. If
// entries are missing, it removes all entries before that gap. Such a gap can exist because earlier releases kept
// entries that a snapshot had replaced.
func (s *Store) Tidy(ctx context.Context, index uint64) error {
	var missing uint64
	err := s.verifyEntries(ctx, 0, index, func(at uint64) error {
		missing = at
		return nil
	})
	if err != nil || missing == 0 {
		return err
	}
	return s.deleteInBolt(0, missing)
}

// isReplaced reports whether the log begins at or before index, but has no entry with that index and term. A
// snapshot has then replaced the log's entries.
func (s *Store) isReplaced(index, term uint64) (bool, error) {
	first, err := s.FirstIndex()
	if err != nil || first == 0 || first > index {
		return false, err
	}
	own, err := s.termAt(index)
	return own != term, err
}

// termAt returns the term of an entry, or 0 if the log does not have it.
func (s *Store) termAt(index uint64) (uint64, error) {
	var l raft.Log
	if err := s.GetLog(index, &l); !errors.Is(err, raft.ErrLogNotFound) {
		return l.Term, err
	}
	return 0, nil
}
