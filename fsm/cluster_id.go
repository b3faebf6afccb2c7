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

// Refound makes the state that of a new cluster, without an entry of the log, and returns when that is on disk. Only
// a machine without Raft may do it. With replace, the state remembers the old cluster (Replaced).
// Deletions are paused, because the state may lack the latest writes of the old cluster.
func (m *Machine) Refound(ctx context.Context, id [16]byte, replace bool) error {
	m.mu.Lock()
	err := m.refound(id, replace)
	m.mu.Unlock()
	if err != nil {
		return err
	}
	return m.Flush(ctx)
}

func (m *Machine) refound(id [16]byte, replace bool) error {
	if err := m.usable(); err != nil {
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
	if err := m.commit(); err != nil {
		m.fail(fmt.Errorf("give the state a new cluster id: %w", err))
		return m.Err()
	}
	m.state.clusterID = &id
	m.clusterID.Store(&id)
	return nil
}

// Rewind sets the log time back to a time in microseconds, without an entry of the log, and with it the times of
// records that are later. It does nothing if the log time is not later. Only a machine without Raft may do it, and
// Refound must follow. If Rewind is interrupted, the log time is unchanged, and it can run again.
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
	m.overlay.begin()
	err = rewind.Records(v, m.overlay, to, func() error {
		if m.overlay.size() > commitBytes {
			if err := m.commit(); err != nil {
				return err
			}
		}
		m.overlay.begin()
		return ctx.Err()
	})
	if err == nil {
		m.state.time = to
		err = m.commit()
	}
	if err != nil {
		m.fail(fmt.Errorf("set the log time back: %w", err))
	}
	return m.Err()
}

// Replaced reports whether this state's cluster has taken the place of another one.
func (m *Machine) Replaced(id [16]byte) (bool, error) {
	v, err := m.View()
	if err != nil {
		return false, err
	}
	replaced, err := kv.ReplacedClusters(v)
	return slices.Contains(replaced, id), errors.Join(err, v.Close())
}
