package cluster

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/vitals"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// vitalsInterval is the interval at which a node measures itself.
const vitalsInterval = time.Second

// WatchVitals measures this node for Status, and logs its warnings, until ctx ends. Call it once.
//
// responses counts the responses to clients since the start, and those that failed by the node's fault. certificates
// returns the Unix time at which each certificate expires, by its use, and 0 for one that cannot be used. Status
// calls it too, so it must not wait for a file.
func (m *Member) WatchVitals(ctx context.Context, responses func() (all, failed uint64), certificates func() map[string]int64, memory func() vitals.Memory) {
	m.certificateEnds.Store(&certificates)
	measure := func() {
		reading := vitals.Reading{Certificates: certificates(), FreeDisk: m.freeDisk(), Memory: memory()}
		reading.Responses, reading.Failures = responses()
		if m.core.Raft() != nil { // until then, the store may be replaced
			reading.RunningSync = m.core.Store.Stuck()
			reading.Crashed = m.crashed()
		}

		m.watch.Own.SetVitals(m.core.Vitals.Report(time.Now(), reading, m.core.Config.Logger))
	}

	measure()
	timing.Repeat(ctx, vitalsInterval, measure)
}

// crashed reports whether the node's last run ended in a crash or a kill. It returns nil without a journal, because only
// that shows a crash.
func (m *Member) crashed() *bool {
	if m.core.Config.MayJournal == nil {
		return nil
	}
	return new(m.core.Store.Crashed)
}

// freeDisk returns the free bytes of the data folder's file system, or nil if they are unknown.
func (m *Member) freeDisk() *uint64 {
	if monitored := m.watch.Own.Report(); monitored.Wanted > 0 {
		return new(monitored.Free)
	}

	space, err := m.core.Config.FreeDisk()
	if err != nil {
		return nil
	}
	return new(space.Free)
}

// vitalsOf returns the latest measurements that this node has of a member, or nil.
func (m *Member) vitalsOf(id string) *vitals.Report {
	if id == m.core.ServerID() {
		return m.ownVitals()
	}
	return m.watch.Peer(id).Report.Vitals
}

// ownVitals returns this node's latest measurements, or nil. It asks for the certificates in use again, because a
// connection may have put a renewed one into use since.
func (m *Member) ownVitals() *vitals.Report {
	latest, ends := m.watch.Own.Report().Vitals, m.certificateEnds.Load()
	if latest == nil || ends == nil {
		return latest
	}

	current := *latest
	current.Certificates = (*ends)()
	return &current
}
