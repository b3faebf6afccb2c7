package clock

import "time"

// WeighAlone updates the trusted time (the node's estimate of the true time) if there is no other voter to compare
// clocks with. It adopts the wall clock if that is plausible. Otherwise it ignores the wall clock, and keeps
// advancing the trusted time by the monotonic clock, until the wall clock is plausible again or an operator
// confirms it. logTime is the time of the last log entry.
func (k *Keeper) WeighAlone(logTime time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	own, elapsed := k.ownOrigin(), time.Since(k.started)
	next, logged := *k.state.Load(), logTime.Add(-elapsed)
	if next.origin.IsZero() {
		next.origin = k.timeBeforeStart(own, logged)
	}
	// If the node's estimate of the true time is earlier than the timestamp of the last log entry, accept a jump of
	// the wall clock to about that entry's time: the clock was wrong before and has been corrected.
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

// followsClock reports whether the cluster's only voter accepts its wall clock as correct. It compares the wall
// clock with the trusted time, which advances by the monotonic clock. own is the wall clock minus the time elapsed
// since the Keeper was created.
//
// The wall clock must be at most DowntimeLimit ahead of the trusted time. After a backward jump, it is accepted
// again once it has reached the trusted time at which it jumped, provided the jump was at most catchUpLimit.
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
	// The last log entry can be later than the time saved in the data folder if an earlier release, which does not
	// save the time, has run since.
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
