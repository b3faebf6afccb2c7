package core

import (
	"time"

	"github.com/hashicorp/raft"
)

const (
	// followerRoundTrips is the number of round trips added to a follower's timeout: one for a heartbeat, and one
	// for a lost packet.
	followerRoundTrips = 2
	// These are added to the election timeout: the round trips of a new connection and a vote request, and the
	// consecutive disk writes that store term and vote, first at the candidate and then at a voter.
	electionRoundTrips, electionWrites = 5, 6
	// longestBackoff is the maximum to which the election timeout grows after repeated failed elections.
	longestBackoff = 8 * time.Second
	// Measured round trips and disk writes are capped at these values. A longer one is more likely a stall, which
	// the backoff after failed elections covers.
	longestRoundTrip, longestWrite = 600 * time.Millisecond, 800 * time.Millisecond
	// The time that measured delays add to a timeout is rounded down to a multiple of timeoutStep, so a LAN adds nothing.
	timeoutStep = 100 * time.Millisecond
)

// conditions are the measurements from which Raft's timeouts are computed.
type conditions struct {
	toLeader, toFarthest time.Duration // round-trip times to the leader, and to the farthest voter
	write                time.Duration // duration of one write transaction in Raft's store
	hasLeader            bool
	leaderAge            time.Duration // for how long this node has known the leader
	elections            int           // number of elections since this node last knew a leader
}

// computeTimeouts returns how long a follower waits for its leader, and a candidate for its votes.
func (t *Timing) computeTimeouts(c conditions) (follower, election time.Duration) {
	election = t.Election + (electionRoundTrips*c.toFarthest + electionWrites*c.write).Truncate(timeoutStep)
	// One split vote is common. More failed elections suggest delays that this node cannot measure, such as slow
	// disks of other voters, so back off.
	if c.elections > 1 {
		election = max(election, min(election<<min(c.elections-1, 8), longestBackoff))
	}
	roundTrips := followerRoundTrips * c.toLeader
	switch {
	case !c.hasLeader: // no leader yet: wait longer, so that a candidate has time to collect its votes
		return t.Heartbeat + election - t.Election, election
	case c.leaderAge < election: // a new leader may still be connecting to this node, so allow more round trips
		roundTrips = electionRoundTrips * c.toLeader
	}
	return t.Heartbeat + roundTrips.Truncate(timeoutStep), election
}

// adaptTimeouts keeps Raft's timeouts in line with the measurements until the node ends.
func (c *Core) adaptTimeouts() {
	r := c.Raft()
	follower, election := c.Config.Heartbeat, c.Config.Election
	term, leader, since, elections := r.CurrentTerm(), "", time.Now(), 0
	for {
		v := c.Leadership.Get()
		// Read the term from Raft, because the View is not updated when a candidate starts another election.
		if current := r.CurrentTerm(); current != term {
			term, since, elections = current, time.Now(), elections+1
		}
		if v.LeaderID != leader {
			leader, since = v.LeaderID, time.Now()
		}
		if leader != "" {
			elections = 0
		}
		now := c.measureConditions(leader)
		now.leaderAge, now.elections = time.Since(since), elections
		nextFollower, nextElection := c.Config.computeTimeouts(now)
		// Lowering the timeout restarts a candidate's election timer, so lower it only if it at least halves.
		if r.State() == raft.Candidate && nextElection > election/2 {
			nextFollower, nextElection = max(nextFollower, follower), max(nextElection, election)
		}
		if nextFollower != follower || nextElection != election {
			follower, election = nextFollower, nextElection
			if err := r.Settings.SetTimeouts(follower, election); err != nil {
				c.Log.Error("the timeouts were not changed", "error", err)
			}
		}
		pause := time.Second
		if leader == "" {
			pause = timeoutStep
		}
		if !c.Sleep(pause, v.Changed) {
			return
		}
	}
}

// measureConditions returns the round-trip times to the voters, and the duration of a write to the log.
func (c *Core) measureConditions(leader string) conditions {
	now := conditions{write: min(c.Store.WriteTime(), longestWrite), hasLeader: leader != ""}
	for _, s := range c.Others() {
		roundTrip := min(c.RoundTrip(string(s.ID)), longestRoundTrip)
		if s.Suffrage == raft.Voter {
			now.toFarthest = max(now.toFarthest, roundTrip)
		}
		if string(s.ID) == leader {
			now.toLeader = roundTrip
		}
	}
	// The round trip to the leader is unmeasured if this node cannot dial it. Assume the longest one.
	if now.hasLeader && now.toLeader == 0 && leader != c.ServerID() {
		now.toLeader = now.toFarthest
	}
	return now
}
