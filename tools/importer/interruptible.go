package importer

import (
	"context"
	"io"
)

// readSize is the number of bytes that an interruptible reader requests from its source.
const readSize = 64 << 10

// interruptible reads from a source until ctx ends, even if the source is an idle pipe. The
// abandoned read continues in the background until the source returns, in a buffer that is not used
// again.
type interruptible struct {
	ctx    context.Context
	source io.Reader
	buffer []byte
	rest   []byte // unread part of the buffer
	err    error  // error of the source or ctx, returned once rest is empty
}

func newInterruptible(ctx context.Context, source io.Reader) *interruptible {
	return &interruptible{ctx: ctx, source: source, buffer: make([]byte, readSize)}
}

func (r *interruptible) Read(b []byte) (n int, err error) {
	if len(r.rest) == 0 && r.err == nil {
		r.fillBuffer()
	}
	n = copy(b, r.rest)
	if r.rest = r.rest[n:]; len(r.rest) > 0 {
		return n, nil
	}
	return n, r.err
}

// fillBuffer reads once from the source into the buffer. It stops waiting when ctx ends.
func (r *interruptible) fillBuffer() {
	type answer struct {
		n   int
		err error
	}
	done := make(chan answer, 1)
	go func() {
		n, err := r.source.Read(r.buffer)
		done <- answer{n, err}
	}()
	select {
	case a := <-done:
		r.rest, r.err = r.buffer[:a.n], a.err
	case <-r.ctx.Done():
		r.err = r.ctx.Err()
	}
}
