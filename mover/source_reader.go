package mover

import (
	"errors"
	"io"
	"sync/atomic"
)

// sourceReader notes whether a copy waits for its source. If it does not when it stalls, its destination does not answer.
type sourceReader struct {
	io.Reader
	waits *atomic.Bool
	ended func() error // of the context of the copy
}

func (r *sourceReader) Read(b []byte) (n int, err error) {
	err = waitForSource(r.waits, r.ended, func() error {
		n, err = r.Reader.Read(b)
		return err
	})
	return n, err
}

// waitForSource sets waits while it asks a source. That stays set if the source fails, or if the copy ends meanwhile.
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
