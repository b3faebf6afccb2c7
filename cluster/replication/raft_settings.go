package replication

import (
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Settings changes settings of a running Raft. It may be used by many goroutines.
type Settings struct {
	raft *raft.Raft
	mu   sync.Mutex
	// The timeouts for a follower and for a candidate, and the heartbeat timeout that paces a leader.
	follower, election, leader time.Duration
	leads                      int // calls of PaceHeartbeats that have not been stopped
}

// NewSettings returns the settings of r. Nothing else may reload them.
func NewSettings(r *raft.Raft) *Settings {
	c := r.ReloadableConfig()
	return &Settings{raft: r, follower: c.HeartbeatTimeout, election: c.ElectionTimeout}
}

// SetTimeouts sets how long a follower waits for its leader, and a candidate for its votes.
func (s *Settings) SetTimeouts(follower, election time.Duration) error {
	return s.retime(func() { s.follower, s.election = follower, election })
}

// retime runs a change of the timeouts, and gives Raft the result.
func (s *Settings) retime(change func()) error {
	return s.Change(func(c *raft.ReloadableConfig) {
		change()
		if c.HeartbeatTimeout = s.follower; s.leads > 0 {
			c.HeartbeatTimeout = s.leader
		}
		c.ElectionTimeout = max(s.election, c.HeartbeatTimeout)
	})
}

// Change changes some of the settings and leaves the others.
func (s *Settings) Change(change func(*raft.ReloadableConfig)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.raft.ReloadableConfig()
	change(&c)
	return s.raft.ReloadConfig(c)
}

// beatsPerLease is the minimum number of heartbeats that a leader sends before its lease expires.
const beatsPerLease = 3

// PaceHeartbeats makes a leader send heartbeats after a sixth of its lease, to twice of it, until stop is
// called. Raft does so after a tenth of the heartbeat timeout, which is more often: on an idle cluster,
// heartbeats took a quarter of the leader's processor time.
//
// Raft derives the pauses of a leader and the patience of a follower from the same setting, which may
// change while it runs. Only a transfer of the leadership waits for a leader's patience. The durations are
// the settings that Raft was started with.
func (s *Settings) PaceHeartbeats(timeout, election, lease time.Duration, log *slog.Logger) (stop func()) {
	pace := func(leads int) {
		err := s.retime(func() {
			s.leader = max(timeout, 5*lease/beatsPerLease) // Raft's longest pause is a fifth of it
			s.election, s.leads = max(s.election, election), s.leads+leads
		})
		if err != nil { // Raft accepted the same when it started
			log.Error("the pauses between heartbeats were not changed", "error", err)
		}
	}
	pace(1)
	return func() { pace(-1) }
}
