package fsm

import (
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/dapple-catalogue/dapple/fsm/disk"
	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// failure latches the first error and wakes everyone who waits for the machine.
type failure struct {
	mu      sync.Mutex
	err     error
	reached chan struct{} // closed by the first latch
	tell    func(error)
	wake    func(error)
}

// latch keeps err if it is the first one, and reports whether it is.
func (f *failure) latch(err error) bool {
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
	if f.tell != nil {
		go f.tell(err) // the owner's function: it may close the machine, so the machine does not wait for it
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

// fail latches the machine failed. Pebble calls it with its locks held, so it must not touch the store.
func (m *Machine) fail(err error) {
	if m.failure.latch(err) {
		m.cfg.Logger.Error("state machine has failed", "error", err)
	}
}

// backgroundError latches the machine failed. It slows later errors down, unless the fence does: that one
// waits without Pebble's lock, which is held here.
func (m *Machine) backgroundError(err error) {
	if errors.Is(err, disk.ErrAbandoned) {
		return
	}
	if m.Err() != nil && !m.disk.Raised() {
		time.Sleep(disk.RetryPause) //nolint:forbidigo // slows Pebble down; nothing of the state comes from it
	}
	if pebble.IsCorruptionError(err) { // found while Pebble collects the statistics of tables
		err = halt.Damaged(halt.ErrStoreDamaged, err)
	}
	m.fail(halt.Classify(err))
}

// corrupt latches the machine failed because a file is damaged: a node that cannot read all of its state
// must not answer.
func (m *Machine) corrupt(path string, err error) {
	m.stopWrites(fmt.Errorf("%w: %s: %w", halt.ErrStoreDamaged, path, err))
}

// syncFailed stops all writes because a folder's names may not be on disk.
func (m *Machine) syncFailed(err error) {
	m.stopWrites(fmt.Errorf("sync a folder of the store: %w", err))
}

// stopWrites latches the machine failed and raises the write fence.
func (m *Machine) stopWrites(err error) {
	m.disk.Raise()
	m.fail(err)
}
