package health

import "time"

// Patience is the maximum time that a log may lag before its member no longer counts as healthy. A
// lower value detects a stuck log sooner, but mistakes the stall of a busy disk for a stuck log.
const Patience = 5 * time.Second

// followTime is the minimum time that a member gets to reach an index of the leader. An entry may wait
// for three slow syncs and a long round trip, which is longer than the pause between two polls.
const followTime = 1500 * time.Millisecond

// Pace tells whether an index of a member follows the leader's. The zero value knows nothing.
type Pace struct {
	// Target is the leader's index at the last look that found the member caught up, or its followTime over.
	Target uint64
	// CaughtUp says that the member had reached, at the last look, the Target from before:
	// it follows as fast as the index grows.
	CaughtUp bool
	// Steady is since when it has caught up without a break of Patience, Last when it last had.
	Steady, Last time.Time

	targeted time.Time // when Target was set
}

// Look compares the member's index with the leader's.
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

// Late reports whether the member has not caught up for longer than Patience, since the beginning at the earliest.
func (p *Pace) Late(beginning, now time.Time) bool {
	if p.Last.After(beginning) {
		beginning = p.Last
	}
	return now.Sub(beginning) > Patience
}
