package fsm

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/internal/catalogue/rewind"
)

// ClusterID returns the cluster's id, or false before Genesis has been applied.
func (m *Machine) ClusterID() ([16]byte, bool) {
	if id := m.clusterID.Load(); id != nil {
		return *id, true
	}
	return [16]byte{}, false
}

// Refound gives the state a new cluster id, without a log entry, and returns when that is on disk. Call
// it only on a machine without Raft. With replace, the state remembers the old cluster (see Replaced).
// Refound pauses deletions, because the state may lack the latest writes of the old cluster.
func (m *Machine) Refound(ctx context.Context, id [16]byte, replace bool) error {
	m.mu.Lock()
	err := m.setClusterID(id, replace)
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return m.Flush(ctx)
}

func (m *Machine) setClusterID(id [16]byte, replace bool) error {
	if err := m.checkUsable(); err != nil {
		return err
	}
	if m.state.clusterID == nil {
		return errors.New("the state belongs to no cluster yet")
	}
	if replace {
		if err := kv.AddReplacedCluster(m.overlay, *m.state.clusterID); err != nil {
			return err
		}
	}
	kv.PutClusterID(m.overlay, id)
	kv.PutSetting(m.overlay, kv.SettingPauseDeletions, "true")
	if err := m.commitBatch(); err != nil {
		m.latchFailure(fmt.Errorf("give the state a new cluster id: %w", err))
		return m.Err()
	}
	m.state.clusterID = &id
	m.clusterID.Store(&id)
	return nil
}

// Rewind sets the log time back to a time in microseconds, without a log entry. It also sets back the
// later times in records. It does nothing if the log time is not later. Call it only on a machine
// without Raft, and then call Refound. If Rewind is interrupted, the log time is unchanged, and it can
// run again.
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

// Replaced reports whether this state's cluster has replaced the cluster with the given id.
func (m *Machine) Replaced(id [16]byte) (bool, error) {
	v, err := m.View()
	if err != nil {
		return false, err
	}
	replaced, err := kv.ReplacedClusters(v)
	return slices.Contains(replaced, id), errors.Join(err, v.Close())
}
