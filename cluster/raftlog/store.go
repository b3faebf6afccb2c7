package raftlog

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"github.com/prometheus/client_golang/prometheus"
	bbolterrors "go.etcd.io/bbolt/errors"

	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// FileName is the name of the store's file in a data folder.
const FileName = "raft.db"

// ErrMustRestart is returned for every failed write, unless the disk was full and nothing was stored. Even then it is
// returned for two writes after which Raft v1.7.3 believes in entries that the log does not have. One is that of entries
// in place of others, which are gone: Raft would refuse all further ones. The other is that of a new membership at the
// leader: Raft would go by it all the same.
var ErrMustRestart = errors.New("the node cannot go on after this write of its log has failed")

// Store is Raft's log and stable store in one file, with a journal in front of it. It times each append and knows the mean size of
// an entry. The errors of its methods name the file, and have halt.ErrLogDamaged in their chain
// where bbolt panics at a damaged page.
type Store struct {
	bolt    *raftboltdb.BoltStore // only for use within guard
	path    string
	info    os.FileInfo // of the file when it was opened
	garbled []uint64    // entries that could not be decoded when it was opened, in order
	seconds prometheus.Observer
	// Damage is the damage that the journal had when the store was opened.
	Damage JournalDamage
	// WriteFailed, if set, gets the error of each failed write. The node must stop if that is ErrMustRestart.
	WriteFailed func(error)
	// RefuseAppend makes appends fail or wait in tests; nil otherwise.
	RefuseAppend func() error
	// BeforeSync runs once for each sync, and makes the disk slow in tests; nil otherwise.
	BeforeSync func()
	// MayJournal, if set, reports whether appends may go to the journal.
	MayJournal func() bool
	// Writing, if set, is called with entries that are about to be written.
	Writing func([]*raft.Log)
	// DiskFull, if set, is called when a write finds no room. It may make some: the write is repeated once.
	DiskFull func()
	// MayTruncate may refuse to drop the end of the log, from low to last. It is nil before Raft
	// runs.
	MayTruncate func(low, last uint64) error
	// Leads, if set, reports whether this node leads.
	Leads func() bool
	// SnapshotsInRow counts the snapshots since the last append that ended within the log.
	SnapshotsInRow atomic.Int32

	// Needed, if set, returns the first entry that a member needs to catch up, or 0. The log keeps it as for Hold.
	Needed func() uint64

	voteTerm   atomic.Uint64 // of the vote whose candidate Raft is about to store
	storedTerm atomic.Uint64 // the current term that this process has stored last
	held       atomic.Uint64 // Hold
	cut        atomic.Bool   // the end of the log was dropped, and nothing has been appended since

	turn          chan struct{}           // holds a token during each write that depends on the journal
	journal       *journal                // nil if there is none
	journalFailed time.Time               // when it failed last
	sync          func(*os.File) error    // syncData, except in tests
	storeLogs     func([]*raft.Log) error // that of bolt, except in tests

	mu     sync.Mutex
	tail   []*raft.Log      // the entries that are only in the journal
	looked time.Time        // when Stuck last looked at the append in work, or its start; zero where there is none
	stuck  time.Duration    // for how long that has taken by then
	mean   float64          // recent mean size of an entry in bytes
	writes [2]time.Duration // of the last write transactions, newest first
}

// Open opens the store of a data folder, or makes it, after it has verified its pages. seconds gets
// the time of each append. Errors have halt.ErrLogDamaged or halt.ErrInUse in their chain if that
// is the cause.
func Open(dir string, seconds prometheus.Observer) (*Store, error) {
	return openWritable(dir, seconds, (*Store).takeJournal)
}

// OpenRemains is Open for a recovery: if the journal is lost or damaged, the store has the entries before the damage.
// The folder remains unfit for Open until the first write, EndJournal or ResetTerm.
func OpenRemains(dir string, seconds prometheus.Observer) (*Store, error) {
	return openWritable(dir, seconds, (*Store).loadRemains)
}

// OpenStoppedRemains is OpenStopped, but accepts the same damage as OpenRemains.
func OpenStoppedRemains(dir string) (*Store, error) {
	return open(filepath.Join(dir, FileName), openStoppedBolt, (*Store).loadRemains)
}

func openWritable(dir string, seconds prometheus.Observer, prepare func(*Store) error) (*Store, error) {
	path := filepath.Join(dir, FileName)
	s, err := open(path, openBolt, prepare)
	if err != nil {
		return nil, fmt.Errorf("raft store %w", err)
	}
	s.seconds = seconds
	return s, nil
}

// OpenStopped opens the store of a node that does not run, for reading alone, after it has verified its
// pages. It changes nothing in the folder. Errors are those of Open, and halt.ErrFolderIncomplete if there
// is no store.
func OpenStopped(dir string) (*Store, error) {
	return open(filepath.Join(dir, FileName), openStoppedBolt, (*Store).loadJournal)
}

// open verifies a file, and opens it in the given way. Its errors begin with the file that is at fault.
func open(path string, way func(path string) (*raftboltdb.BoltStore, error), prepare func(*Store) error) (*Store, error) {
	garbled, err := verifyBolt(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	bolt, err := way(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	s := &Store{bolt: bolt, path: path, garbled: garbled, turn: make(chan struct{}, 1), sync: syncData, storeLogs: bolt.StoreLogs}
	if s.info, err = os.Stat(path); err == nil {
		err = prepare(s)
	}
	if err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

// guard does some work on the file.
func (s *Store) guard(work func() error) error {
	err := guarded(work)
	if errors.Is(err, halt.ErrDiskFull) && s.DiskFull != nil {
		s.DiskFull()
		err = guarded(work)
	}
	if err == nil || isAnswer(err) {
		return err // Raft compares these
	}
	return fmt.Errorf("%s: %w", s.path, err)
}

// isAnswer reports whether an error of the store says nothing about the file.
func isAnswer(err error) bool {
	return errors.Is(err, raft.ErrLogNotFound) || errors.Is(err, raftboltdb.ErrKeyNotFound) || errors.Is(err, bbolterrors.ErrDatabaseNotOpen)
}

// Close ends the journal and closes the file. A store whose pages are damaged may never give back its locks, so the wait
// is bounded; the lock on the file ends with the process.
func (s *Store) Close() error {
	done := make(chan error, 1)
	go func() { done <- errors.Join(s.closeJournal(), s.guard(s.bolt.Close)) }()
	select {
	case err := <-done:
		return err
	case <-time.After(closeTimeout):
		return fmt.Errorf("%s could not be closed in %s", s.path, closeTimeout)
	}
}

// closeTimeout bounds the wait for a store to close. A longer one rides out a slower disk, and
// delays the end of a process whose store is damaged.
const closeTimeout = 3 * time.Second

// Remove removes the file of a store that is closed.
func Remove(dir string) error {
	if err := os.Remove(filepath.Join(dir, FileName)); err != nil {
		return err
	}
	return SyncDir(dir)
}

// StoreLog appends one entry durably.
func (s *Store) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

// StoreLogs appends entries durably.
func (s *Store) StoreLogs(logs []*raft.Log) error {
	err := s.store(logs)
	if cut := s.cut.Swap(false); err != nil && !errors.Is(err, ErrMustRestart) && (cut || s.isOwnChange(logs)) {
		return fmt.Errorf("%w: %w", ErrMustRestart, err)
	}
	return err
}

func (s *Store) store(logs []*raft.Log) error {
	if err := seal(logs); err != nil {
		return err
	}
	if s.Writing != nil {
		s.Writing(logs)
	}
	start := time.Now()
	s.mu.Lock()
	s.looked, s.stuck = start, 0
	s.mu.Unlock()
	err := s.append(logs)
	if err == nil {
		s.SnapshotsInRow.Store(0)
	}
	s.mu.Lock()
	s.looked = time.Time{}
	for _, l := range logs {
		// 64 bytes are about what the store adds to an entry; the mean follows over some hundred
		// entries.
		s.mean += (float64(len(l.Data)+64) - s.mean) / 256
	}
	s.mu.Unlock()
	s.seconds.Observe(time.Since(start).Seconds())
	return err
}

// isOwnChange reports whether entries have a change of the membership that this node makes.
func (s *Store) isOwnChange(logs []*raft.Log) bool {
	return s.Leads != nil && s.Leads() && slices.ContainsFunc(logs, func(l *raft.Log) bool { return l.Type == raft.LogConfiguration })
}

// append writes entries, unless a test makes that fail.
func (s *Store) append(logs []*raft.Log) error {
	if s.RefuseAppend != nil {
		if err := s.RefuseAppend(); err != nil {
			return s.noteFailure(err, false)
		}
	}
	return s.inTurn(func() error { return s.appendInTurn(logs) })
}

// FirstIndex returns the index of the first entry, 0 if there is none.
func (s *Store) FirstIndex() (index uint64, err error) {
	err = s.guard(func() (err error) { index, err = s.bolt.FirstIndex(); return err })
	return index, err
}

// LastIndex returns the index of the last entry, 0 if there is none.
func (s *Store) LastIndex() (uint64, error) {
	if tail := s.tailEntries(); len(tail) > 0 {
		return tail[len(tail)-1].Index, nil
	}
	return s.lastInBolt()
}

func (s *Store) lastInBolt() (index uint64, err error) {
	err = s.guard(func() (err error) { index, err = s.bolt.LastIndex(); return err })
	return index, err
}

// ends returns the indexes of the first and the last entry, 0 if there is none.
func (s *Store) ends() (first, last uint64, err error) {
	if first, err = s.FirstIndex(); err == nil {
		last, err = s.LastIndex()
	}
	return first, last, err
}

// Read calls visit with the entries from one index to another until visit returns false. It returns
// raft.ErrLogNotFound if the log does not have one of them.
func (s *Store) Read(from, to uint64, visit func(*raft.Log) (more bool)) error {
	for index := from; index <= to; index++ {
		l := &raft.Log{}
		if err := s.GetLog(index, l); err != nil {
			return err
		}
		if !visit(l) {
			return nil
		}
	}
	return nil
}

// Get returns the value of a key, raftboltdb.ErrKeyNotFound if there is none.
func (s *Store) Get(key []byte) (value []byte, err error) {
	err = s.guard(func() (err error) { value, err = s.bolt.Get(key); return err })
	return value, err
}

// Set stores the value of a key durably.
func (s *Store) Set(key, value []byte) error {
	return s.write(func() error { return s.bolt.Set(key, value) })
}

// maxLook is the longest time between two calls of Stuck that counts. A higher value takes longer pauses of
// the process for a stuck disk; below the time between two calls, a stuck disk is found too late.
const maxLook = 2 * time.Second

// Stuck returns for how long the append in work has taken, as this process has seen it; 0 where there is
// none. Call it every second. A longer time between two calls hardly counts: the process was paused, as by
// SIGSTOP or the snapshot of a virtual machine, and the disk had nothing to do with it.
func (s *Store) Stuck() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.looked.IsZero() {
		return 0
	}
	now := time.Now()
	s.stuck += min(now.Sub(s.looked), maxLook)
	s.looked = now
	return s.stuck
}

// MeanEntry returns the mean size of recent entries in bytes.
func (s *Store) MeanEntry() float64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.mean
}

// FileBytes returns the size of the store's file, 0 where it cannot be told.
func (s *Store) FileBytes() int64 {
	info, err := os.Stat(s.path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// Term returns the current term that the store holds, 0 for none.
func (s *Store) Term() (uint64, error) {
	term, err := s.GetUint64([]byte("CurrentTerm"))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}
	return term, err
}

// So many entries stay behind a snapshot at the least and at the most.
const leastEntries, mostEntries = 1 << 10, 1 << 20

// EntriesFor returns how many entries of a mean size make half of limit bytes: so many stay behind
// a snapshot, and after so many more the next one is due.
func EntriesFor(limit int, mean float64) uint64 {
	if mean <= 0 {
		return 8 << 10
	}
	return uint64(min(max(float64(limit)/2/mean, leastEntries), mostEntries))
}

// Hold keeps the entries from an index on when Raft cuts the log at its beginning, as long as they have
// less than heldBytes; 0 keeps none.
func (s *Store) Hold(from uint64) { s.held.Store(from) }

// heldBytes bounds the log that Hold and Needed keep. A higher value rides out longer outages of the archive, but
// the file grows with it and never shrinks.
const heldBytes = 512 << 20

// unheld returns the last entry up to high that Raft may remove at the beginning of the log.
func (s *Store) unheld(high, last uint64) uint64 {
	holds := []uint64{s.held.Load()}
	if s.Needed != nil {
		holds = append(holds, s.Needed())
	}
	for _, from := range holds {
		if from > 0 && from <= high && float64(last-from)*s.MeanEntry() <= heldBytes {
			high = from - 1
		}
	}
	return high
}

// DeleteRange removes entries. Raft cuts the log at its beginning below a snapshot, and at its end
// where a leader has other entries. The latter must never reach what is committed: keep refuses
// that.
func (s *Store) DeleteRange(low, high uint64) error {
	last, err := s.LastIndex()
	if err != nil || last == 0 {
		return err
	}
	if high < last {
		if high = s.unheld(high, last); high < low {
			return nil
		}
	}
	if s.MayTruncate != nil && high >= last {
		if err := s.MayTruncate(low, last); err != nil {
			return err
		}
	}
	err = s.deleteInBolt(low, high)
	if err == nil && high >= last {
		s.cut.Store(true)
	}
	return err
}
