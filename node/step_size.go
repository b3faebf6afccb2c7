package node

import "time"

// stepSize says how much one of the leader's commands does. Apply refuses a command that would cost too much:
// the next one does half as much. The zero value is the full size.
type stepSize struct {
	halved   int
	refusals int  // in a row
	failed   bool // whether the last command was refused
}

// of returns the limit of the next command, up to full. After each success it is twice the last one.
func (s *stepSize) of(full int) uint32 {
	s.halved = max(s.halved-1, 0)
	if !s.failed {
		s.refusals = 0
	}
	s.failed = false
	return uint32(max(full>>s.halved, 1))
}

func (s *stepSize) refused() {
	s.halved = min(s.halved+2, 32)
	s.refusals++
	s.failed = true
}

const (
	// longStep is the time of apply from which on a step of the leader delays clients' writes noticeably.
	longStep = 50 * time.Millisecond
	// shortestHalved bounds how often long steps halve the size, because a part of each step does not shrink with it.
	shortestHalved = 5
)

// took adapts the size to the time that apply has spent on the last command, and returns how long the next one waits.
// After a long step, clients get as much time as the step took.
func (s *stepSize) took(apply time.Duration) (pause time.Duration) {
	if apply < longStep {
		return 0
	}
	more := 1 // keeps the size, because of takes one off
	if apply >= 2*longStep {
		more = 2
	}
	s.halved = max(s.halved, min(s.halved+more, shortestHalved))
	return min(apply, time.Second)
}
