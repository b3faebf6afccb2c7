package mover

import (
	"errors"
	"io"
	"sync/atomic"
)

// sourceReader reads the source file of a copy, and sets the flag in its field waits while a read is in progress.
// If the copy stalls while that flag is not set, the destination is the cause.
type sourceReader struct {
	io.Reader
	waits *atomic.Bool
	ended func() error // returns an error once the copy's context has ended
}

func (r *sourceReader) Read(b []byte) (n int, err error) {
	err = waitForSource(r.waits, r.ended, func() error {
		n, err = r.Reader.Read(b)
		return err
	})
	return n, err
}

// waitForSource calls ask, an operation on the source of a copy, and sets the flag waits meanwhile, so that a
// stall can be blamed on the source. The flag stays set if the source fails, or if the copy ends during the call.
func waitForSource(waits *atomic.Bool, ended, ask func() error) error {
	if ended() != nil {
		return ask()
	}
	waits.Store(true)
	err := ask()
	if ended() == nil && (err == nil || errors.Is(err, io.EOF)) {
		waits.Store(false)
	}
	return err
}
