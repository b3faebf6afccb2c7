package clock

import "time"

// WeighAlone decides for a node that has no other voter to ask. It follows the wall clock unless that has
// jumped. Then it holds the trusted time until the clock returns, stays steady for SteadyTime, or is confirmed.
// logTime is the time of the last log entry.
func (k *Keeper) WeighAlone(logTime time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	own, elapsed := k.ownOrigin(), time.Since(k.started)
	next, logged := *k.state.Load(), logTime.Add(-elapsed)
	if next.origin.IsZero() {
		next.origin, next.slack = k.resume(own, logged)
	}
	// If the trusted time is behind the log, a jump to the time of the log is a correction.
	corrected := logged.Sub(next.origin) > JumpLimit && within(own, logged, DowntimeLimit)
	switch {
	case within(own, next.origin, next.slack) || corrected:
		next = state{origin: own, own: own, sure: true, alone: true}
	case !next.held || !agree(own, next.own):
		next.alone, next.held, next.own, next.steady = true, true, own, elapsed
	case elapsed-next.steady >= SteadyTime:
		next = state{origin: own, own: own, sure: true, alone: true}
	}
	k.state.Store(&next)
}

// resume returns the last time that was known before the start, and how long the node may have been stopped.
// A folder without a saved time is new, restored, or from an earlier release. Its age says nothing about the clock.
func (k *Keeper) resume(own, logged time.Time) (origin time.Time, slack time.Duration) {
	if k.saved.Time.IsZero() {
		return own, 0
	}
	origin, slack = k.saved.Time, DowntimeLimit
	if k.saved.Jump > 0 { // a restart confirms no jump
		slack = min(slack, k.saved.Jump-Limit)
	}
	if logged.After(origin) && own.After(logged) { // an earlier release may have run since the time was saved
		origin = logged
	}
	return origin, slack
}

// Confirm ends a hold: the node trusts its wall clock again. It returns false, and changes nothing, if the wall
// clock is more than JumpLimit from the time that the operator gives.
func (k *Keeper) Confirm(now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	own := k.ownOrigin()
	if !within(own, k.Origin(now), 0) {
		return false
	}
	if k.state.Load().held {
		k.state.Store(&state{origin: own, own: own, sure: true, alone: true})
	}
	return true
}
