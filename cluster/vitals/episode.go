package vitals

import (
	"slices"
	"time"
)

const (
	// shortestFault is the time for which a fault must last to cause a warning.
	shortestFault = 30 * time.Second
	// window is the time over which the share of bad events is computed. A fault also ends after this time with only
	// good events. A higher value joins separate hiccups into one fault, and a lower one misses faults under little load.
	window = 10 * time.Second
	// idleLimit is the time after which a fault ends if there are no events at all.
	idleLimit = 30 * time.Second
	// toleratedPercent is the share of bad events that is not a fault, as in the alerts DappleSlowDisk and
	// DappleServerErrors.
	toleratedPercent = 1
)

// tally counts events, which are appends to the log or responses to clients. Only appends have durations.
type tally struct {
	all, bad       uint64
	total, longest time.Duration
	badTime        time.Duration // the part of total that the bad events took
}

func (t *tally) add(other tally) {
	t.all += other.all
	t.bad += other.bad
	t.total += other.total
	t.badTime += other.badTime
	t.longest = max(t.longest, other.longest)
}

type timedTally struct {
	tally
	at time.Time
}

// episode finds out for how long too many events have been bad. It measures from the first bad event to the latest
// one, so a short burst does not grow into a lasting fault while it remains in the window.
type episode struct {
	recent []timedTally
	// began and confirmed are the times of the fault's first and latest bad events. Both are zero without a fault.
	began, confirmed time.Time
	// evidence is the sum of the window at the time confirmed.
	evidence tally
	// hasOtherEvents is set if there have been events since the time confirmed.
	hasOtherEvents bool
}

// observe adds the events since the last call, and returns the sum of the window.
func (e *episode) observe(now time.Time, events tally) (sum tally) {
	e.recent = slices.DeleteFunc(e.recent, func(t timedTally) bool { return now.Sub(t.at) >= window })
	e.recent = append(e.recent, timedTally{events, now})
	for _, t := range e.recent {
		sum.add(t.tally)
	}

	isFaulty := events.bad > 0 && sum.bad*100 > sum.all*toleratedPercent
	if !isFaulty && events.all > 0 {
		e.hasOtherEvents = true
	}
	if e.isOver(now) {
		e.began, e.confirmed = time.Time{}, time.Time{}
	}

	if isFaulty {
		e.confirm(now, sum)
	}
	return sum
}

func (e *episode) isOver(now time.Time) bool {
	if e.hasOtherEvents {
		return now.Sub(e.confirmed) > window
	}
	return now.Sub(e.confirmed) > idleLimit
}

func (e *episode) confirm(now time.Time, evidence tally) {
	if e.began.IsZero() {
		e.began = now
	}
	e.confirmed = now
	e.evidence = evidence
	e.hasOtherEvents = false
}

// hasLasted reports whether there is a fault that needs a warning.
func (e *episode) hasLasted() bool { return e.confirmed.Sub(e.began) >= shortestFault }
