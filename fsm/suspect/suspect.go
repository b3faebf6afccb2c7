// Package suspect remembers which entry of the log was being applied when the process died.
//
// An entry that needs more memory than the node has kills the process, and again at each start,
// because the log still has it. So if a batch of entries takes long, a small file names the entry
// being applied, until it is done. If the file exists at the next start, it shows where the last
// run died. One death proves nothing, since an operator may have killed the node. Two at the same
// entry do.
//
// Fast batches cost only a timer.
package suspect

import (
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/dapple-catalogue/dapple/fsm/disk"
)

const (
	// FileName is the name of the file in the state folder.
	FileName = "applying"
	// markDelay is the time that a batch must run before the file is written. Nearly all batches finish sooner.
	markDelay = 100 * time.Millisecond
	// Proof is the number of crashes at one entry that prove that the entry is the cause.
	Proof = 2
)

// Entry identifies a log entry. Deaths counts the runs of this node that died while applying it.
type Entry struct {
	Index, Term uint64
	Deaths      int
}

// Watch tracks the entry that one state machine is applying. Call its methods from one goroutine.
type Watch struct {
	fs    vfs.FS
	path  string
	timer *time.Timer

	mu      sync.Mutex
	died    Entry // the entry at which an earlier run died; zero once it is applied
	now     Entry // the entry being applied; zero between batches
	late    bool  // the batch has run longer than markDelay
	written bool  // the file names an entry of this run
}

// New returns the watch of a state folder.
func New(fs vfs.FS, dir string) (*Watch, error) {
	died, err := Read(fs, dir)
	if err != nil {
		return nil, err
	}
	w := &Watch{fs: fs, path: fs.PathJoin(dir, FileName), died: died}
	w.timer = time.AfterFunc(time.Hour, w.markSlowBatch) //nolint:forbidigo // it writes a file beside the state, and nothing of the state comes from it
	w.timer.Stop()
	return w, nil
}

// Read returns the entry at which the last run died, or a zero Entry.
func Read(fs vfs.FS, dir string) (e Entry, err error) {
	text, err := disk.ReadFile(fs, fs.PathJoin(dir, FileName), 100)
	if errors.Is(err, os.ErrNotExist) {
		return Entry{}, nil
	}
	if _, malformed := fmt.Sscanf(text, "%d %d %d", &e.Index, &e.Term, &e.Deaths); malformed != nil {
		return Entry{}, err // a malformed file means that the process died while writing it
	}
	return e, err
}

// Begin is called before a batch is applied.
func (w *Watch) Begin() { w.timer.Reset(markDelay) }

// Next is called before each entry of the batch. It returns the number of runs that have died at the
// entry. The caller must not apply the entry if that number is at least Proof.
func (w *Watch) Next(index, term uint64) (deaths int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.now = Entry{index, term, 0}
	if w.died.Index == 0 {
		if w.late {
			w.writeMarker()
		}
		return 0
	}
	if index < w.died.Index {
		return 0 // leave the file unchanged until the replay reaches the entry that it names
	}
	if index != w.died.Index || term != w.died.Term { // the suspect entry is in a snapshot, or was skipped or replaced
		w.died = Entry{}
		w.removeMarker()
		return 0
	}
	if w.now.Deaths = w.died.Deaths; w.now.Deaths < Proof {
		w.writeMarker()
	}
	return w.now.Deaths
}

// Done is called when the batch is committed, or has failed without a crash.
func (w *Watch) Done() {
	w.timer.Stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.written {
		w.removeMarker()
		w.died = Entry{}
	}
	w.now, w.late = Entry{}, false
}

func (w *Watch) markSlowBatch() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.late = w.now.Index != 0; w.late && w.died.Index == 0 {
		w.writeMarker()
	}
}

// writeMarker writes the current entry to the file. The file must survive a crash of the process but
// not of the host, so it needs no sync.
func (w *Watch) writeMarker() {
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

func (w *Watch) removeMarker() {
	w.written = false
	_ = w.fs.Remove(w.path)
}
