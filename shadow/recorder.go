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
	// done is called once, when the body has ended or is given up.
	done func()
	once sync.Once

	mu    sync.Mutex
	kept  []byte
	size  int64
	whole bool
	// closed is set when nothing more is kept.
	closed bool
}

func newRecorder(body io.ReadCloser, length int64, held *atomic.Int64) *recorder {
	return &recorder{ReadCloser: body, length: length, held: held}
}

func (r *recorder) Read(p []byte) (int, error) {
	n, err := r.ReadCloser.Read(p)
	if r.keep(p[:n], errors.Is(err, io.EOF)) {
		r.finish()
	}
	return n, err
}

func (r *recorder) Close() error {
	r.finish()
	return r.ReadCloser.Close()
}

func (r *recorder) finish() {
	if r.done != nil {
		r.once.Do(r.done)
	}
}

// keep adds what was read, and reports whether the body is whole.
func (r *recorder) keep(p []byte, ended bool) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.size += int64(len(p))
	if !r.closed {
		r.kept = append(r.kept, p...)
		if r.held.Add(int64(len(p))) > maxHeld || r.size > maxBody {
			r.drop()
		}
	}
	r.whole = ended || r.size == r.length
	return r.whole
}

// ended reports whether the body has been read to its end.
func (r *recorder) ended() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.whole || r.length == 0
}

// drop gives up the copy.
func (r *recorder) drop() {
	r.closed = true
	r.held.Add(-int64(len(r.kept)))
	r.kept = nil
}

// take ends the recording and returns the body, and whether a part of it is missing.
func (r *recorder) take() (body []byte, cut bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	cut = int64(len(r.kept)) != r.size || !r.whole && r.length != 0
	r.closed = true
	return r.kept, cut
}

// free releases the memory.
func (r *recorder) free() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.drop()
}
