package replication

import (
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// Settings changes the settings of a running Raft. It is safe for concurrent use.
type Settings struct {
	raft *raft.Raft
	mu   sync.Mutex
	// follower and election are the timeouts of a follower and a candidate. leader is Raft's heartbeat timeout
	// while this node leads, from which Raft derives the pause between heartbeats.
	follower, election, leader time.Duration
	leads                      int // number of active PaceHeartbeats calls, which lengthen the pause between a leader's heartbeats
}

// NewSettings returns the Settings of the running Raft r. From then on, all changes to r's reloadable configuration
// must go through the result.
func NewSettings(r *raft.Raft) *Settings {
	c := r.ReloadableConfig()
	return &Settings{raft: r, follower: c.HeartbeatTimeout, election: c.ElectionTimeout}
}

// SetTimeouts sets how long a follower waits for its leader, and a candidate for its votes.
func (s *Settings) SetTimeouts(follower, election time.Duration) error {
	return s.changeTimeouts(func() { s.follower, s.election = follower, election })
}

// changeTimeouts runs change under the lock, and passes the resulting timeouts to Raft.
func (s *Settings) changeTimeouts(change func()) error {
	return s.Change(func(c *raft.ReloadableConfig) {
		change()
		if c.HeartbeatTimeout = s.follower; s.leads > 0 {
			c.HeartbeatTimeout = s.leader
		}
		c.ElectionTimeout = max(s.election, c.HeartbeatTimeout)
	})
}

// Change passes Raft's current reloadable configuration to change, and applies the modified result.
func (s *Settings) Change(change func(*raft.ReloadableConfig)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	c := s.raft.ReloadableConfig()
	change(&c)
	return s.raft.ReloadConfig(c)
}

// beatsPerLease is the minimum number of heartbeats that a leader sends before its lease expires. A leader
// survives a stall for its lease less one pause, so a lower value deposes busy leaders more often.
const beatsPerLease = 4

// PaceHeartbeats makes a leader pause for an eighth to a quarter of its lease between heartbeats, until stop is called.
// Raft's default pause, a tenth of the heartbeat timeout, costs an idle leader more processor time.
//
// Raft has no setting for the pause, so PaceHeartbeats raises the heartbeat timeout, from which Raft derives it.
// That is safe while this node leads: the timeout is meant for followers, and a leader uses it otherwise only in a
// leadership transfer. timeout, election and lease are the settings that Raft was started with.
func (s *Settings) PaceHeartbeats(timeout, election, lease time.Duration, log *slog.Logger) (stop func()) {
	pace := func(leads int) {
		err := s.changeTimeouts(func() {
			// Raft pauses for at most a fifth of the heartbeat timeout between heartbeats. This timeout therefore gives
			// at least beatsPerLease heartbeats per leader lease.
			s.leader = max(timeout, 5*lease/beatsPerLease)
			s.election, s.leads = max(s.election, election), s.leads+leads
		})
		if err != nil { // unexpected, because Raft accepted these settings when it started
			log.Error("the pauses between heartbeats were not changed", "error", err)
		}
	}
	pace(1)
	return func() { pace(-1) }
}
