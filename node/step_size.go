package node

import "time"

// stepSize adapts the number of items in each of the leader's commands. If apply refuses a command as too
// costly, the next one has half as many. The zero value is the full size.
type stepSize struct {
	halved   int
	refusals int  // in a row
	failed   bool // whether the last command was refused
}

// nextLimit returns the maximum number of items for the next command, at most full. It doubles after each
// successful command.
func (s *stepSize) nextLimit(full int) uint32 {
	s.halved = max(s.halved-1, 0)
	if !s.failed {
		s.refusals = 0
	}
	s.failed = false
	return uint32(max(full>>s.halved, 1))
}

func (s *stepSize) recordRefusal() {
	s.halved = min(s.halved+2, 32)
	s.refusals++
	s.failed = true
}

const (
	// longStep is the apply time from which one of the leader's periodic commands delays clients' writes noticeably.
	longStep = 50 * time.Millisecond
	// shortestHalved is the maximum number of times that slow commands halve the number of items, because a part of
	// each command's cost does not shrink with that number.
	shortestHalved = 5
)

// recordApplyTime adapts the size to the time that apply has spent on the last command, and returns how long the next one waits.
// After a long step, clients get as much time as the step took.
func (s *stepSize) recordApplyTime(apply time.Duration) (pause time.Duration) {
	if apply < longStep {
		return 0
	}
	more := 1 // keeps the size, because nextLimit doubles it
	if apply >= 2*longStep {
		more = 2
	}
	s.halved = max(s.halved, min(s.halved+more, shortestHalved))
	return min(apply, time.Second)
}
