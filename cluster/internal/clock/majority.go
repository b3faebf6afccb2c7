package clock

import (
	"slices"
	"time"
)

// Vote holds the clocks that one voter has reported, each as an origin (see Keeper).
type Vote struct {
	// Wall is the voter's wall clock.
	Wall time.Time
	// Trusted is the voter's trusted time; zero if it has none or does not report it.
	Trusted time.Time
	// Sure is Reading.Sure of the voter.
	Sure bool
}

// Poll holds the votes of the other voters in one round.
type Poll struct {
	Votes []Vote
	// Voters is the number of voters, without those whose release reports no clock.
	Voters int
	// Voter is set if this node is one of them.
	Voter bool
	// Complete is set if no more votes will come.
	Complete bool
}

// Weigh adopts the time of a majority of the voters. Without a majority, a trusted time keeps running by
// the monotonic clock, and a node that has none yet makes a safe choice once the poll is complete.
func (k *Keeper) Weigh(p Poll) {
	k.mu.Lock()
	defer k.mu.Unlock()
	old, own := k.state.Load(), k.ownOrigin()
	var clocks []time.Time
	if p.Voter {
		clocks = append(clocks, own)
	}
	for _, v := range p.Votes {
		if !p.Voter && !v.Trusted.IsZero() {
			clocks = append(clocks, v.Trusted) // a learner must not follow the jump of a single voter
		} else {
			clocks = append(clocks, v.Wall)
		}
	}
	next := state{origin: old.origin, own: own, sure: old.sure}
	if agreed, found := majority(own, clocks, p.Voters); found {
		next.origin, next.sure = agreed, true
	} else if p.Complete && !old.sure {
		next.origin = k.choose(old.origin, p, clocks)
	}
	if !p.Complete {
		next.latest = old.latest
	}
	for _, v := range p.Votes {
		// A learner's voters may agree on a time that they are not sure of themselves.
		if (!next.sure || !p.Voter && !v.Trusted.IsZero() && !v.Sure) && v.Wall.After(next.latest) {
			next.latest = v.Wall
		}
	}
	if !next.sure && p.Voter && own.After(next.latest) {
		next.latest = own
	}
	k.state.Store(&next)
}

// majority returns a time that more than half of the voters agree with: own if possible.
func majority(own time.Time, clocks []time.Time, voters int) (time.Time, bool) {
	for _, candidate := range slices.Concat([]time.Time{own}, clocks) {
		agreeing := 0
		for _, c := range clocks {
			if agree(c, candidate) {
				agreeing++
			}
		}
		if 2*agreeing > voters {
			return candidate, true
		}
	}
	return time.Time{}, false
}

// choose returns a safe origin if no majority agrees, or zero if too few voters have answered. It prefers
// early times: with a time that is too early, existing lifetimes expire late, and Reading.Doubt protects new ones.
func (k *Keeper) choose(chosen time.Time, p Poll, clocks []time.Time) time.Time {
	var sure []time.Time
	for _, v := range p.Votes {
		if v.Sure {
			sure = append(sure, v.Trusted)
		}
	}
	switch {
	case len(sure) > 0:
		return slices.MinFunc(sure, time.Time.Compare)
	case !chosen.IsZero() || 2*len(clocks) <= p.Voters:
		return chosen
	}
	slices.SortFunc(clocks, time.Time.Compare)
	elapsed := time.Since(k.started)
	for _, c := range clocks {
		if k.plausible(c.Add(elapsed)) {
			return c
		}
	}
	if clocks[0].Before(k.saved.Time) {
		return k.saved.Time
	}
	return clocks[0]
}
