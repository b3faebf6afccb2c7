package health

import "time"

// Patience is the maximum time that a log may lag before its member no longer counts as healthy. A
// lower value detects a stuck log sooner, but mistakes the stall of a busy disk for a stuck log.
const Patience = 5 * time.Second

// followTime is the minimum time that a member gets to reach a log index that the leader had when it polled the
// member. The interval between two polls would be too short, because replicating an entry can take three slow disk
// syncs and a long round trip.
const followTime = 1500 * time.Millisecond

// Pace tracks whether a member keeps up with the leader, by repeatedly comparing a Raft log index of the member,
// such as that of its last stored entry, with the leader's. The zero value has no observations.
type Pace struct {
	// Target is a Raft log index that the leader had earlier, and that the member must reach to count as caught up.
	// It moves to the leader's current index when the member has reached it, or after the timeout followTime.
	Target uint64
	// CaughtUp is set if, at the latest observation, the member had reached the log index that the leader had at an
	// earlier one.
	CaughtUp bool
	// Steady is the start of the current period in which the member has never lagged for longer than Patience.
	// Last is the most recent time at which it was caught up.
	Steady, Last time.Time

	// targeted is the time at which the member was given its current target, the leader's log index that it must
	// reach.
	targeted time.Time
}

// Look records the current log indexes of the member and of the leader. It notes whether the member has reached
// Target, an earlier index of the leader, and advances Target if it has or if its time is up.
func (p *Pace) Look(member, leader uint64, now time.Time) {
	p.CaughtUp = p.Target > 0 && member >= p.Target
	if p.CaughtUp || p.Target == 0 || now.Sub(p.targeted) >= followTime {
		p.Target, p.targeted = leader, now
	}
	if !p.CaughtUp {
		return
	}
	if now.Sub(p.Last) > Patience {
		p.Steady = now
	}
	p.Last = now
}

// Late reports whether the member has lagged behind the leader for longer than Patience. The lag is measured from
// the last time that the member was caught up, or from the argument beginning if that is later.
func (p *Pace) Late(beginning, now time.Time) bool {
	if p.Last.After(beginning) {
		beginning = p.Last
	}
	return now.Sub(beginning) > Patience
}
