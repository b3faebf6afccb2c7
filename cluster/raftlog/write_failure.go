package raftlog

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// noteFailure reports a failed write to WriteFailed, and returns its error. That is ErrMustRestart, unless the disk
// was full and the write has stored nothing: after any other failure, the content of the file is unknown.
func (s *Store) noteFailure(err error, stored bool) error {
	if err = halt.Classify(err); stored || !errors.Is(err, halt.ErrDiskFull) {
		err = fmt.Errorf("%w: %w", ErrMustRestart, err)
	}
	if s.WriteFailed != nil {
		s.WriteFailed(err)
	}
	return err
}

// boltEnds returns the indexes of the first and the last entry in bbolt.
func (s *Store) boltEnds() (ends [2]uint64, err error) {
	if ends[0], err = s.FirstIndex(); err == nil {
		ends[1], err = s.lastInBolt()
	}
	return ends, err
}

// CheckFiles returns ErrMustRestart if a file of the store has been deleted or replaced, so that the next
// start would not find it. It returns nil during a write, because each write makes the same check.
func (s *Store) CheckFiles() error {
	select {
	case s.writeLock <- struct{}{}:
		defer func() { <-s.writeLock }()
		return s.checkFiles()
	default:
		return nil
	}
}

func (s *Store) checkFiles() error {
	if isGone(s.path, s.info) {
		return s.noteFailure(fmt.Errorf("%w: %s was deleted or replaced", halt.ErrFolderIncomplete, s.path), true)
	}
	if j := s.journal; j != nil && j.file != nil && isGone(s.journalPath(), j.info) {
		// The error omits ErrFolderIncomplete: Close moves the journal's entries from memory into bbolt, so
		// the next start finds a complete folder.
		return s.noteFailure(fmt.Errorf("%s was deleted or replaced", s.journalPath()), true)
	}
	return nil
}

// isGone reports whether a path no longer leads to an open file.
func isGone(path string, open os.FileInfo) bool {
	info, err := os.Stat(path)
	return errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(info, open)
}
