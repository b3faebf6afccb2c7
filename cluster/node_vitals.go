package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/vitals"
	"github.com/dapple-catalogue/dapple/cluster/watch"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// vitalsInterval is the interval at which a node measures itself.
const vitalsInterval = time.Second

// WatchVitals measures this node for Status, and logs its warnings, until ctx ends. Call it once.
//
// responses counts the responses to clients since the start, and those that failed by the node's fault. certificates
// returns the Unix time at which each certificate expires, by its use, and 0 for one that cannot be used. Status
// calls it too, so it must not wait for a file.
func (n *Node) WatchVitals(ctx context.Context, responses func() (all, failed uint64), certificates func() map[string]int64) {
	n.certificateEnds.Store(&certificates)
	measure := func() {
		reading := vitals.Reading{Certificates: certificates(), FreeDisk: n.freeDisk()}
		reading.Responses, reading.Failures = responses()
		if n.core.Raft() != nil { // until then, the store may be replaced
			reading.RunningSync = n.core.Store.Stuck()
			reading.Crashed = n.crashed()
		}

		n.watch.Own.SetVitals(n.core.Vitals.Report(time.Now(), reading, n.core.Config.Logger))
	}

	measure()
	timing.Repeat(ctx, vitalsInterval, measure)
}

// crashed reports whether the node's last run ended in a crash or a kill. It returns nil without a journal, because only
// that shows a crash.
func (n *Node) crashed() *bool {
	if n.core.Config.MayJournal == nil {
		return nil
	}
	return new(n.core.Store.Crashed)
}

// freeDisk returns the free bytes of the data folder's file system, or nil if they are unknown.
func (n *Node) freeDisk() *uint64 {
	if monitored := n.watch.Own.Report(); monitored.Wanted > 0 {
		return new(monitored.Free)
	}

	space, err := n.core.Config.FreeDisk()
	if err != nil {
		return nil
	}
	return new(space.Free)
}

// vitalsOf returns the latest measurements that this node has of a member, or nil.
func (n *Node) vitalsOf(id string) *vitals.Report {
	if id == n.core.ServerID() {
		return n.ownVitals()
	}
	return n.watch.Peer(id).Report.Vitals
}

// ownVitals returns this node's latest measurements, or nil. It asks for the certificates in use again, because a
// connection may have put a renewed one into use since.
func (n *Node) ownVitals() *vitals.Report {
	latest, ends := n.watch.Own.Report().Vitals, n.certificateEnds.Load()
	if latest == nil || ends == nil {
		return latest
	}

	current := *latest
	current.Certificates = (*ends)()
	return &current
}

// completeVitals adds the measurements that the leader's list of members lacks. This node knows its own, even if the
// leader cannot poll it. A leader of an earlier version passes on none, so this node then polls the others itself.
func (n *Node) completeVitals(ctx context.Context, s *Status) {
	var asking sync.WaitGroup
	for i := range s.Members {
		m := &s.Members[i]
		mayHaveVitals := m.Reachable && m.ID != s.LeaderID
		switch {
		case m.ID == s.ServerID:
			m.Vitals = n.vitalsOf(m.ID)
		case m.Vitals == nil && mayHaveVitals:
			asking.Go(func() { m.Vitals = n.askVitals(ctx, m.ID) })
		}
	}
	asking.Wait()
}

// askVitals returns nil if the member does not respond, or runs an earlier version.
func (n *Node) askVitals(ctx context.Context, id string) *vitals.Report {
	var response watch.PollMessage
	code, err := n.core.AskMember(ctx, id, core.MethodPoll, nil, &response)
	if err != nil {
		return nil
	}
	if code != command.CodeOK {
		return nil
	}
	return response.Disk.Vitals
}
