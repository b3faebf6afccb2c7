package vitals

import (
	"slices"
	"time"
)

const (
	// stallMemory is the time for which a stall counts. A higher value notices rarer stalls, but delays the all-clear.
	stallMemory = 75 * time.Second
	// stalledPercent is the share of the time that recurring stalls must fill, as in the alert DappleSlowDisk.
	stalledPercent = 15
)

// stall is the time that slow syncs took between two reports.
type stall struct {
	began time.Time
	took  time.Duration
}

// stalls finds a disk that hangs again and again. Each hang is only one sync among hundreds, so it measures time.
type stalls struct{ recent []stall }

// recurrence describes stalls that have filled a large share of a period.
type recurrence struct {
	began           time.Time
	stalled, period time.Duration
}

// observe adds the time of the slow syncs that have ended since the last call. running is the age of a slow sync that
// has not, or 0. It returns nil unless stalls have recurred for shortestFault.
func (s *stalls) observe(now time.Time, ended, running time.Duration) *recurrence {
	s.recent = slices.DeleteFunc(s.recent, func(old stall) bool { return now.Sub(old.began.Add(old.took)) > stallMemory })
	if ended > 0 {
		s.recent = append(s.recent, stall{now.Add(-ended), ended})
	}

	found := findRecurrence(s.recent)
	if found == nil && running > 0 && ended == 0 { // if a slow sync has just ended, it may be the running one
		found = findRecurrence(append(slices.Clone(s.recent), stall{now.Add(-running), running}))
	}
	return found
}

func findRecurrence(all []stall) *recurrence {
	if len(all) == 0 {
		return nil
	}

	// From the first stall's start to the last one's, one stall too many is counted. Leaving out the longest one keeps
	// a single stall from causing a warning.
	var total, longest time.Duration
	for _, one := range all {
		total += one.took
		longest = max(longest, one.took)
	}
	found := recurrence{began: all[0].began, stalled: total - longest, period: all[len(all)-1].began.Sub(all[0].began)}

	if found.period < shortestFault || found.stalled*100 < found.period*stalledPercent {
		return nil
	}
	return &found
}
