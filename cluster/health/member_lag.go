package health

import "time"

// Patience is the maximum time that a log may lag before its member no longer counts as healthy. A
// lower value detects a stuck log sooner, but mistakes the stall of a busy disk for a stuck log.
const Patience = 5 * time.Second

// followTime is the minimum time that a member gets to reach an index of the leader. An entry may wait
// for three slow syncs and a long round trip, which is longer than the pause between two polls.
const followTime = 1500 * time.Millisecond

// Pace tracks whether one of a member's indexes keeps up with the leader's index. The zero value has no
// observations.
type Pace struct {
	// Target is the leader's index that the member must reach next. It advances when the member has reached
	// it, or after followTime.
	Target uint64
	// CaughtUp is set if the member had reached the previous Target at the last call of Look.
	CaughtUp bool
	// Steady is the start of the current period in which the member has never lagged for longer than Patience.
	// Last is the most recent time at which it was caught up.
	Steady, Last time.Time

	targeted time.Time // when Target was set
}

// Look records the member's current index and the leader's, and updates CaughtUp and Target.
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

// Late reports whether the member has failed to catch up for longer than Patience. Time before beginning does
// not count.
func (p *Pace) Late(beginning, now time.Time) bool {
	if p.Last.After(beginning) {
		beginning = p.Last
	}
	return now.Sub(beginning) > Patience
}
