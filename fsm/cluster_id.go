package fsm

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// ClusterID returns the cluster's id, or false until Genesis, the cluster's first command, has been applied.
func (m *Machine) ClusterID() ([16]byte, bool) {
	if id := m.clusterID.Load(); id != nil {
		return *id, true
	}
	return [16]byte{}, false
}

// Refound gives the state a new cluster id, without a log entry, and returns when that is on disk. Call it only on
// a machine without Raft. With replace, the state records the old id as that of a cluster that it has replaced.
// Refound pauses the deletion of files, because the state may lack the latest writes of the old cluster.
// For the same reason, it empties the change feed, and raises the revision above all that the old cluster has used.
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
	if err := m.restartFeed(); err != nil {
		return err
	}
	if err := m.commitBatch(); err != nil {
		m.latchFailure(fmt.Errorf("give the state a new cluster id: %w", err))
		return m.Err()
	}
	m.state.clusterID = &id
	m.clusterID.Store(&id)
	return nil
}

// restartFeed raises the revision to the present time in microseconds, and trims the feed up to there. No cluster uses
// a revision per microsecond, so each position of a reader in the old cluster is then older than the feed.
func (m *Machine) restartFeed() error {
	now := max(time.Now().UnixMicro(), 0) //nolint:forbidigo // no other node computes this state: they receive it as a snapshot
	m.state.revision = max(m.state.revision+1, uint64(now))
	m.state.feed.Through, m.state.feedChanged, m.trimDue = m.state.revision, true, true

	storesTime, err := kv.Reached(m.overlay, kv.Level20)
	if storesTime {
		m.state.feed.ThroughTime = now
	}
	return err
}

// Replaced reports whether this cluster was founded from the data of the cluster with the given id, as its
// replacement.
func (m *Machine) Replaced(id [16]byte) (bool, error) {
	v, err := m.View()
	if err != nil {
		return false, err
	}
	replaced, err := kv.ReplacedClusters(v)
	return slices.Contains(replaced, id), errors.Join(err, v.Close())
}
