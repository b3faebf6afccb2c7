package clock

import "time"

// WeighAlone updates the trusted time of a node that has no other voter to ask. It follows the wall clock if
// that is plausible. Otherwise it keeps the trusted time, and marks it as held, until the clock is plausible
// again or is confirmed. logTime is the time of the last log entry.
func (k *Keeper) WeighAlone(logTime time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	own, elapsed := k.ownOrigin(), time.Since(k.started)
	next, logged := *k.state.Load(), logTime.Add(-elapsed)
	if next.origin.IsZero() {
		next.origin = k.timeBeforeStart(own, logged)
	}
	// If the trusted time is behind the log, a jump to the time of the log is a correction.
	corrected := logged.Sub(next.origin) > JumpLimit && isWithinSlack(own, logged, DowntimeLimit)
	switch {
	case next.followsClock(own, elapsed) || corrected:
		next = state{origin: own}
	case !next.held:
		next.held, next.heldAt = true, elapsed
	}
	next.own, next.alone, next.spread = own, true, 0
	k.state.Store(&next)
}

// followsClock reports whether the cluster's only voter accepts its wall clock. own is the time that this
// clock would have shown when the Keeper was created.
//
// The clock must be at most DowntimeLimit ahead of the trusted time. After a backward jump, it must have
// caught up with the trusted time at which the jump happened. That works for jumps of up to catchUpLimit.
func (s *state) followsClock(own time.Time, elapsed time.Duration) bool {
	var waited time.Duration
	if s.held {
		waited = min(elapsed-s.heldAt, catchUpLimit-JumpLimit)
	}
	return isWithinSlack(own, s.origin.Add(-waited), DowntimeLimit+waited)
}

// timeBeforeStart returns the last time that the node knew before it started: the saved time, or the time of the
// last log entry if that is later and before own, the wall clock. Without a saved time it returns own, because
// the folder is new, restored or from an earlier release, so its age says nothing about the clock.
func (k *Keeper) timeBeforeStart(own, logged time.Time) time.Time {
	switch {
	case k.saved.Time.IsZero():
		return own
	// The log can be later than the saved time if an earlier release, which saves no time, has run since.
	case logged.After(k.saved.Time) && own.After(logged):
		return logged
	}
	return k.saved.Time
}

// Confirm makes the node trust its wall clock again after a jump that it has ignored. It returns false, and
// changes nothing, if the wall clock is more than JumpLimit from now, the time that the operator gives.
func (k *Keeper) Confirm(now time.Time) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	own := k.ownOrigin()
	if !isWithinSlack(own, k.Origin(now), JumpLimit) {
		return false
	}
	if k.Read().Held {
		k.state.Store(&state{origin: own, own: own, alone: true})
	}
	return true
}
