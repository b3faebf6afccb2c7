package shadow

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
)

// recorder keeps a copy of a body while it is read.
type recorder struct {
	io.ReadCloser
	length int64 // -1 if it is not known
	held   *atomic.Int64
	// done is called once, when the body has been read to its end or closed.
	done func()
	once sync.Once

	mu    sync.Mutex
	kept  []byte
	size  int64
	whole bool
	// closed is set once the recorder has stopped keeping a copy of the HTTP body that is read through it.
	closed bool
}

func newRecorder(body io.ReadCloser, length int64, held *atomic.Int64) *recorder {
	return &recorder{ReadCloser: body, length: length, held: held}
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if r.appendRead(p[:n], errors.Is(err, io.EOF)) {
		r.signalDone()
	}
	return n, err
}

func (r *recorder) Close() error {
	r.signalDone()
	return r.ReadCloser.Close()
}

func (r *recorder) signalDone() {
	if r.done != nil {
		r.once.Do(r.done)
	}
}

// appendRead adds bytes to the copy, or drops the copy if it exceeds the limits. It reports whether the body has ended.
func (r *recorder) appendRead(p []byte, ended bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.size += int64(len(p))
	if !r.closed {
		r.kept = append(r.kept, p...)
		if r.held.Add(int64(len(p))) > maxHeld || r.size > maxBody {
			r.dropCopy()
		}
	}
	r.whole = ended || r.size == r.length
	return r.whole
}

// hasEnded reports whether the body has been read to its end.
func (r *recorder) hasEnded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.whole || r.length == 0
}

// dropCopy discards the part of the HTTP body that was recorded so far, and stops recording.
func (r *recorder) dropCopy() {
	r.closed = true
	r.held.Add(-int64(len(r.kept)))
	r.kept = nil
}

// takeBody ends the recording and returns the body, and whether a part of it is missing.
func (r *recorder) takeBody() (body []byte, cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	cut = int64(len(r.kept)) != r.size || !r.whole && r.length != 0
	r.closed = true
	return r.kept, cut
}

func (r *recorder) releaseMemory() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.dropCopy()
}
