package fsm

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/rewind"
)

// Rewind sets the log time, the state machine's clock, back to the given time in microseconds, without writing a
// log entry. It also sets back the timestamps in records that are later than that time. It does nothing if the log
// time is not later. Call it only on a machine without Raft, and then give the state a new cluster id with
// Refound. An interrupted Rewind leaves the log time unchanged, and can be repeated.
func (m *Machine) Rewind(ctx context.Context, to int64) (err error) {
	v, err := m.View()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, v.Close()) }()
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.state.time <= to {
		return nil
	}
	m.overlay.beginCommand()
	err = rewind.Records(v, m.overlay, to, func() error {
		if m.overlay.size() > commitBytes {
			if err := m.commitBatch(); err != nil {
				return err
			}
		}
		m.overlay.beginCommand()
		return ctx.Err()
	})
	if err == nil {
		m.state.time = to
		err = m.commitBatch()
	}
	if err != nil {
		m.latchFailure(fmt.Errorf("set the log time back: %w", err))
	}
	return m.Err()
}
