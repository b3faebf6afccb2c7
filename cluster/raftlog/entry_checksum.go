package raftlog

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/dapple-catalogue/dapple/internal/halt"
)

// Each entry of the log carries a checksum in raft.Log.Extensions. The leader makes it when it
// appends the entry, and Raft sends and stores it with the entry. It is verified before an entry
// from another node is stored, and whenever an entry is read. Entries of earlier versions have
// none; a follower adds one when it stores them. Earlier versions store and send extensions without
// looking at them.
const (
	checksumVersion = 1
	checksumLen     = 1 + 4
)

// castagnoli is the table of CRC-32C, which processors compute in hardware. It is never modified.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Checksum returns the checksum of an entry as it is stored: a version and CRC-32C of its index,
// term, type and data.
func Checksum(l *raft.Log) []byte {
	var head [17]byte
	binary.BigEndian.PutUint64(head[:], l.Index)
	binary.BigEndian.PutUint64(head[8:], l.Term)
	head[16] = byte(l.Type)
	sum := crc32.Update(crc32.Checksum(head[:], castagnoli), castagnoli, l.Data)
	return binary.BigEndian.AppendUint32([]byte{checksumVersion}, sum)
}

// hasChecksum reports whether an entry has a checksum that this version can verify.
func hasChecksum(l *raft.Log) bool {
	return len(l.Extensions) == checksumLen && l.Extensions[0] == checksumVersion
}

// verifyChecksum returns an error if an entry has a checksum and does not match it.
func verifyChecksum(l *raft.Log) error {
	if hasChecksum(l) && string(Checksum(l)) != string(l.Extensions) {
		return fmt.Errorf("entry %d of term %d does not match its checksum", l.Index, l.Term)
	}
	return nil
}

// addChecksums verifies the checksums of entries that are about to be stored, and adds those that are
// missing.
func addChecksums(logs []*raft.Log) error {
	for _, l := range logs {
		if err := verifyChecksum(l); err != nil {
			return fmt.Errorf("%w: it was damaged on its way, or at the leader", err)
		}
		if len(l.Extensions) == 0 {
			l.Extensions = Checksum(l)
		}
	}
	return nil
}

// GetLog reads an entry and verifies it. The error of a damaged one has halt.ErrLogDamaged in its
// chain.
func (s *Store) GetLog(index uint64, l *raft.Log) error {
	if tail := s.tailEntries(); len(tail) > 0 && index >= tail[0].Index {
		if index > tail[len(tail)-1].Index {
			return raft.ErrLogNotFound
		}
		*l = *tail[index-tail[0].Index]
		return nil
	}
	return s.accessBolt(func() error {
		if _, garbled := slices.BinarySearch(s.garbled, index); garbled {
			if first, err := s.bolt.FirstIndex(); err == nil && (first == 0 || index < first) {
				// This entry was undecodable when the store was opened, but has been truncated from the log since.
				return raft.ErrLogNotFound
			}
			return fmt.Errorf("%w: entry %d cannot be decoded", halt.ErrLogDamaged, index)
		}
		err := s.bolt.GetLog(index, l)
		switch {
		case err == nil && l.Index != index:
			err = fmt.Errorf("entry %d has index %d", index, l.Index)
		case err == nil:
			err = verifyChecksum(l)
		case isBenign(err):
			return err
		default:
			err = fmt.Errorf("entry %d cannot be decoded: %w", index, err)
		}
		return halt.Damaged(halt.ErrLogDamaged, err)
	})
}

// Verify checks the checksums of the entries from low to high, as far as the log reaches. An entry that is
// missing in between counts as damage, because Raft would panic at it.
func (s *Store) Verify(ctx context.Context, low, high uint64) error {
	return s.verifyEntries(ctx, low, high, s.errMissing)
}

func (s *Store) errMissing(index uint64) error {
	return fmt.Errorf("%s: %w: entry %d is missing", s.path, halt.ErrLogDamaged, index)
}

// verifyEntries reads the entries from low to high and verifies their checksums. It calls missing for each entry
// that the log lacks, and stops if that returns an error.
func (s *Store) verifyEntries(ctx context.Context, low, high uint64, missing func(index uint64) error) error {
	first, last, err := s.indexRange()
	for index := max(low, first); err == nil && last > 0 && index <= min(high, last) && ctx.Err() == nil; index++ {
		if err = s.GetLog(index, &raft.Log{}); errors.Is(err, raft.ErrLogNotFound) {
			err = missing(index)
		}
	}
	return err
}

// SetUint64 stores a number, the current term or that of the last vote, with a checksum behind it.
// Earlier versions read the first eight bytes alone.
func (s *Store) SetUint64(key []byte, value uint64) error {
	return s.withWriteLock(func() error {
		if s.journal != nil && string(key) == keyTerm {
			key = []byte(keyJournalTerm)
		}
		return s.setNumber(key, value)
	})
}

func (s *Store) setNumber(key []byte, value uint64) error {
	b := binary.BigEndian.AppendUint64(nil, value)
	return s.Set(key, binary.BigEndian.AppendUint32(b, numberSum(key, b)))
}

// GetUint64 reads a number that Raft has stored, such as the current term, and verifies its checksum. Numbers that
// an earlier version has stored have no checksum.
func (s *Store) GetUint64(key []byte) (uint64, error) {
	b, err := s.Get(key)
	if err != nil {
		return 0, err
	}
	if string(key) == keyTerm && string(b) == journalMark {
		term, err := s.GetUint64([]byte(keyJournalTerm))
		if errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return 0, fmt.Errorf("%s: %w: %s is missing", s.path, halt.ErrLogDamaged, keyJournalTerm)
		}
		return term, err
	}
	switch len(b) {
	case 8:
		return binary.BigEndian.Uint64(b), nil
	case 12:
		if binary.BigEndian.Uint32(b[8:]) == numberSum(key, b[:8]) {
			return binary.BigEndian.Uint64(b), nil
		}
	}
	return 0, halt.Damaged(halt.ErrLogDamaged, fmt.Errorf("%s: %s does not match its checksum", s.path, key))
}

func numberSum(key, b []byte) uint32 {
	return crc32.Update(crc32.Checksum(key, castagnoli), castagnoli, b)
}

// CheckNumbers verifies the checksums of the current term and of the last vote's term, which keep a node from
// voting twice in a term.
func (s *Store) CheckNumbers() error {
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		if _, err := s.GetUint64([]byte(key)); err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
			return err
		}
	}
	return nil
}
