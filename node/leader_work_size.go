package node

import "time"

// stepSize adapts the number of items that each of the leader's background commands processes, such as expired
// DIDs. If the state machine refuses a command as too costly, the next one has half as many. The zero value means
// no reduction.
type stepSize struct {
	halved   int
	refusals int  // number of the leader's background commands that were refused in a row
	failed   bool // whether the leader's last background command was refused
}

// nextLimit returns the maximum number of items for the leader's next background command, at most full. After a
// refused or slow command has reduced the limit, it doubles again with each successful command.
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
	// shortestHalved is the maximum number of times that slow applies may halve the batch size of the leader's
	// background commands. Smaller batches would gain little, because each command also has a fixed cost.
	shortestHalved = 5
)

// recordApplyTime shrinks the next command if the last one was slow to apply, and returns the pause before the
// next command. After a slow command, the pause equals its apply time, up to a second, so that clients' writes
// get through.
func (s *stepSize) recordApplyTime(apply time.Duration) (pause time.Duration) {
	if apply < longStep {
		return 0
	}
	// more is the number of times to halve the batch size. nextLimit doubles the size before each command, so 1
	// keeps it unchanged and 2 halves it.
	more := 1
	if apply >= 2*longStep {
		more = 2
	}
	s.halved = max(s.halved, min(s.halved+more, shortestHalved))
	return min(apply, time.Second)
}
