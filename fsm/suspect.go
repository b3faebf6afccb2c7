package fsm

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/fsm/disk"
)

// This file remembers which entry of the log was being applied when the process died.
//
// An entry that needs more memory than the node has kills the process, and again at each start,
// because the log still has it. So if a batch of entries takes long, a small file names the entry
// being applied, until it is done. If the file exists at the next start, it shows where the last
// run died. One death proves nothing, since an operator may have killed the node. Two at the same
// entry do.
//
// Fast batches cost only a timer.

const (
	// FileName is the name of the marker file in the state folder. It names the log entry that is being applied, so
	// that the next start can tell at which entry the process died.
	suspectFileName = "applying"
	// markDelay saves the cost of the marker file, which names the log entry being applied in case the process
	// dies. The file is written only once a batch of entries has taken this long. Nearly all batches finish sooner.
	markDelay = 100 * time.Millisecond
	// Proof is the number of crashes at one entry that prove that the entry is the cause.
	suspectProof = 2
)

// SuspectEntry identifies a log entry. Deaths counts the runs of this node that died while applying it.
type SuspectEntry struct {
	Index, Term uint64
	Deaths      int
}

// suspectWatch tracks the entry that one state machine is applying. Call its methods from one goroutine.
type suspectWatch struct {
	fs    vfs.FS
	path  string
	timer *time.Timer

	mu      sync.Mutex
	died    SuspectEntry // the log entry being applied when the process last died; zero once it is applied
	now     SuspectEntry // the Raft log entry being applied; zero between batches of entries
	late    bool         // the current batch has been applying for longer than markDelay, so its entries go to the marker file
	written bool         // this process has written the marker file, which names the entry being applied
}

// newSuspectWatch returns a Watch that records the entry being applied in a marker file in the state folder dir. It reads the
// marker that an earlier run may have left by dying.
func newSuspectWatch(fs vfs.FS, dir string) (*suspectWatch, error) {
	died, err := readSuspect(fs, dir)
	if err != nil {
		return nil, err
	}
	w := &suspectWatch{fs: fs, path: fs.PathJoin(dir, suspectFileName), died: died}
	w.timer = time.AfterFunc(time.Hour, w.markSlowBatch) //nolint:forbidigo // it writes a file beside the state, and nothing of the state comes from it
	w.timer.Stop()
	return w, nil
}

// readSuspect returns the Raft log entry that the node was applying when its process last died, as recorded in the marker
// file in dir. It returns a zero Entry if none is recorded.
func readSuspect(fs vfs.FS, dir string) (e SuspectEntry, err error) {
	text, err := disk.ReadFile(fs, fs.PathJoin(dir, suspectFileName), 100)
	if errors.Is(err, os.ErrNotExist) {
		return SuspectEntry{}, nil
	}
	if _, malformed := fmt.Sscanf(text, "%d %d %d", &e.Index, &e.Term, &e.Deaths); malformed != nil {
		return SuspectEntry{}, err // ignore a malformed marker file: a crash has left it incomplete
	}
	return e, err
}

// Begin must be called before a batch of log entries is applied. It starts the timer after which a slow batch is
// recorded in the marker file.
func (w *suspectWatch) Begin() { w.timer.Reset(markDelay) }

// Next keeps a log entry from crashing the node at every start. Call it before each Raft log entry is applied. It
// returns how often the process has died while applying that entry. If that is at least Proof, the entry is taken
// to be the cause, and the caller must not apply it.
func (w *suspectWatch) Next(index, term uint64) (deaths int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = SuspectEntry{index, term, 0}
	if w.died.Index == 0 {
		if w.late {
			w.writeMarker()
		}
		return 0
	}
	if index < w.died.Index {
		return 0 // keep the marker file until the log replay reaches the entry at which the last run died
	}
	if index != w.died.Index || term != w.died.Term { // the entry at which the last run died is in a snapshot, or was skipped or replaced
		w.died = SuspectEntry{}
		w.removeMarker()
		return 0
	}
	if w.now.Deaths = w.died.Deaths; w.now.Deaths < suspectProof {
		w.writeMarker()
	}
	return w.now.Deaths
}

// Done must be called when a batch of log entries is committed, or has failed without a crash. It removes the
// marker file if this run has written one.
func (w *suspectWatch) Done() {
	w.timer.Stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.written {
		w.removeMarker()
		w.died = SuspectEntry{}
	}
	w.now, w.late = SuspectEntry{}, false
}

func (w *suspectWatch) markSlowBatch() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.late = w.now.Index != 0; w.late && w.died.Index == 0 {
		w.writeMarker()
	}
}

// writeMarker records the log entry that is being applied in the marker file, so that the next start can tell at
// which entry the process died. The file must survive a crash of the process but not of the host, so it needs no
// sync.
func (w *suspectWatch) writeMarker() {
	w.written = true
	whole := w.path + ".new" // write to a temporary file and rename it, so that a crash leaves no partial file
	f, err := w.fs.Create(whole, vfs.WriteCategoryUnspecified)
	if err != nil {
		return
	}
	_, err = fmt.Fprintf(f, "%d %d %d\n", w.now.Index, w.now.Term, w.now.Deaths+1)
	if errors.Join(err, f.Close()) == nil {
		_ = w.fs.Rename(whole, w.path)
	}
}

func (w *suspectWatch) removeMarker() {
	w.written = false
	_ = w.fs.Remove(w.path)
}
