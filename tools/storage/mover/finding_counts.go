package mover

import (
	"errors"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Findings counts the results of a mover's checks of stored files. A mover checks files during a scrub, and after
// they have failed as the source of a copy.
type Findings struct {
	// Read is the number of files that the mover has examined, and Bytes the number of bytes that it has read
	// to check files.
	Read  int64 `json:"read"`
	Bytes int64 `json:"bytes"`
	// Damaged counts the stored files that do not match the catalogue's size or checksum. Changed counts those that
	// were modified after their registration.
	Damaged int64 `json:"damaged"`
	Changed int64 `json:"changed"`
	Missing int64 `json:"missing"`
	// Unreadable files could not be checked.
	Unreadable int64 `json:"unreadable"`
	// WithoutChecksum counts the files that had no checksum when they were read, and Checksummed those of
	// them that now have one.
	WithoutChecksum int64 `json:"without_checksum"`
	Checksummed     int64 `json:"checksummed"`
	// Vouched is the number of replicas that an untrusted account had registered, and that the mover has read and
	// found correct.
	Vouched int64 `json:"vouched"`
	// Unreached counts the times that a scrub skipped an RSE whose files the mover cannot reach. Unfinished
	// counts the scrubs that an error ended early.
	Unreached  int64 `json:"unreached_rses"`
	Unfinished int64 `json:"unfinished_rses"`
}

// Findings returns what the mover has found so far. It may be called while Run runs.
func (m *Mover) Findings() Findings {
	f := &m.found
	return Findings{
		Read: f.read.Load(), Bytes: f.bytes.Load(), Damaged: f.damaged.Load(), Changed: f.changed.Load(), Missing: f.missing.Load(),
		Unreadable: f.unreadable.Load(), WithoutChecksum: f.withoutChecksum.Load(), Checksummed: f.checksummed.Load(),
		Vouched: f.vouched.Load(), Unreached: f.unreached.Load(), Unfinished: f.unfinished.Load(),
	}
}

// findings holds the atomic counters for the results of a mover's file checks. Mover.Findings reports them.
type findings struct {
	bytes                                       byteCount
	read, damaged, changed, missing, unreadable atomic.Int64
	withoutChecksum, checksummed, vouched       atomic.Int64
	unreached, unfinished                       atomic.Int64
}

// countResult counts a file by the result of its examination.
func (f *findings) countResult(file *storedFile, result error) {
	f.read.Add(1)
	if !hasChecksum(&file.DeletionJob) {
		f.withoutChecksum.Add(1)
	}
	switch {
	case result == nil:
	case errors.Is(result, errChanged):
		f.changed.Add(1)
	case errors.Is(result, storage.ErrDamaged), errors.Is(result, errDisputed):
		f.damaged.Add(1)
	case errors.Is(result, storage.ErrMissing):
		f.missing.Add(1)
	default:
		f.unreadable.Add(1)
	}
}

// byteCount counts the bytes that are written to it.
type byteCount struct{ atomic.Int64 }

func (c *byteCount) Write(b []byte) (int, error) {
	c.Add(int64(len(b)))
	return len(b), nil
}
