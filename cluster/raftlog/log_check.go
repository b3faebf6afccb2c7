package raftlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// ErrUndecodable is returned by Check for a Raft log entry that is undamaged on disk, but whose commands the state
// machine cannot decode.
var ErrUndecodable = errors.New("the entry cannot be decoded")

// CheckBeginning returns halt.ErrFolderIncomplete if the log begins after held, the last entry that
// the state holds: the entries in between are lost.
func (s *Store) CheckBeginning(held uint64) error {
	first, err := s.FirstIndex()
	if err != nil || first <= 1 || held+1 >= first {
		return err
	}
	return fmt.Errorf("%w: the log begins at index %d but the state ends at %d, and the entries in between are lost", halt.ErrFolderIncomplete, first, held)
}

// Check verifies the checksums of Raft's stored term and vote, and that each log entry matches its checksum and can
// be decoded. No entry may be missing after held, the index of the last entry that the state machine has applied.
// progress receives the completed fraction.
func (s *Store) Check(ctx context.Context, held uint64, progress func(part float64)) error {
	if err := s.CheckNumbers(); err != nil {
		return err
	}
	first, last, err := s.indexRange()
	if err != nil || last == 0 {
		return err
	}
	for index := first; index <= last; index++ {
		if err := errors.Join(ctx.Err(), s.checkEntry(index, held)); err != nil {
			return err
		}
		progress(float64(index-first+1) / float64(last-first+1))
	}
	return nil
}

func (s *Store) checkEntry(index, held uint64) error {
	var l raft.Log
	err := s.GetLog(index, &l)
	switch {
	case errors.Is(err, raft.ErrLogNotFound) && index <= held:
		return nil // not an error: the log entry was already applied to the state, so a snapshot may have replaced it
	case errors.Is(err, raft.ErrLogNotFound):
		return s.errMissing(index)
	case err != nil || l.Type != raft.LogCommand:
		return err
	}
	if _, err := command.DecodeEntry(l.Data); err != nil {
		return fmt.Errorf("%s: entry %d of term %d: %w: %w", s.path, index, l.Term, ErrUndecodable, err)
	}
	return nil
}
