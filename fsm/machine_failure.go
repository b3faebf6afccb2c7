package fsm

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// failure records the first fatal error of the state machine, and wakes all goroutines that wait for that machine.
type failure struct {
	mu        sync.Mutex
	err       error
	reached   chan struct{} // closed when the first error is recorded
	onFailure func(error)
	wake      func(error)
}

// latchFirst records err as the failure of the state machine and wakes all waiters, unless a failure is already
// recorded. It reports whether err was the first.
func (f *failure) latchFirst(err error) bool {
	f.mu.Lock()
	if f.err != nil {
		f.mu.Unlock()
		return false
	}
	f.err = fmt.Errorf("%w: %w", ErrFailed, err)
	err = f.err
	close(f.reached)
	f.mu.Unlock()
	f.wake(err)
	if f.onFailure != nil {
		go f.onFailure(err) // the callback may close the machine, so do not wait for it
	}
	return true
}

func (f *failure) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// Err returns the failure that stopped the machine, or nil.
func (m *Machine) Err() error { return m.failure.get() }

// latchFailure puts the machine into the failed state. Pebble calls it with its locks held, so it must
// not touch the store.
func (m *Machine) latchFailure(err error) {
	if m.failure.latchFirst(err) {
		m.cfg.Logger.Error("state machine has failed", "error", err)
	}
}

// backgroundError stops the state machine after a Pebble flush or compaction has failed. Pebble keeps retrying, so
// backgroundError sleeps on each further error to slow it down. Once the file system wrapper (disk.Fence) refuses
// all writes, that wrapper sleeps instead, because it can do so without holding Pebble's lock.
func (m *Machine) backgroundError(err error) {
	if errors.Is(err, disk.ErrAbandoned) {
		return
	}
	if m.Err() != nil && !m.disk.Raised() {
		time.Sleep(disk.RetryPause) //nolint:forbidigo // slows Pebble down; nothing of the state comes from it
	}
	// Not only reads find corrupt files: Pebble also reports them from background work, such as collecting table
	// statistics.
	if pebble.IsCorruptionError(err) {
		err = halt.Damaged(halt.ErrStoreDamaged, err)
	}
	m.latchFailure(halt.Classify(err))
}

// failOnCorruption stops the machine because a file is damaged. A node that cannot read all of its
// state must not serve requests.
func (m *Machine) failOnCorruption(path string, err error) {
	m.stopWrites(fmt.Errorf("%w: %s: %w", halt.ErrStoreDamaged, path, err))
}

// syncFailed handles a failed fsync of one of the store's folders. It stops all writes, because files that were
// created or renamed in that folder may not survive a crash.
func (m *Machine) syncFailed(err error) {
	m.stopWrites(fmt.Errorf("sync a folder of the store: %w", err))
}

// stopWrites makes the file system refuse all further writes, and puts the machine into the failed state.
func (m *Machine) stopWrites(err error) {
	m.disk.Raise()
	m.latchFailure(err)
}
