package clock

import (
	"slices"
	"time"
)

// Vote holds the clocks that one voter has reported. Each is given as the time that it would have shown when
// this node's Keeper was made (Keeper.Origin), so that votes from different moments can be compared.
type Vote struct {
	// Wall is the voter's wall clock.
	Wall time.Time
	// Trusted is the voter's trusted time: the time that it has agreed on with a majority of the voters, which may
	// differ from its wall clock. It is zero if the voter has none or does not report it.
	Trusted time.Time
	// Sure is set if the voter is certain enough of the time in the field Trusted to use it for timestamps.
	Sure bool
}

// Poll holds the clock readings that the other voters have reported in one round of comparing clocks.
type Poll struct {
	Votes []Vote
	// Voters is the number of Raft voters from which a majority is computed. It excludes voters that run a release
	// too old to report their clock.
	Voters int
	// Voter is set if this node is a voter itself.
	Voter bool
	// Complete is set if no more clock readings will arrive in this round.
	Complete bool
}

// Weigh sets this node's trusted time, which it uses for timestamps, to the time that a majority of the voters'
// clocks agree on. Without a majority, the previous trusted time keeps running by the monotonic clock. It is then
// uncertain unless some clock agrees with it, because the host may have slept. A node that has no trusted time yet
// adopts that of another voter, or remains without one.
func (k *Keeper) Weigh(p Poll) {
	k.mu.Lock()
	defer k.mu.Unlock()
	own := k.ownOrigin()
	var clocks, sure []time.Time
	if p.Voter {
		clocks = append(clocks, own)
	}
	for _, v := range p.Votes {
		if v.Sure {
			sure = append(sure, v.Trusted)
		}
		if p.Voter || v.Trusted.IsZero() {
			clocks = append(clocks, v.Wall)
		} else if v.Sure {
			// This node is a learner (it has no vote). It takes each voter's trusted time instead of that voter's
			// wall clock, so that in a cluster with one voter it does not follow a jump of that voter's clock.
			clocks = append(clocks, v.Trusted)
		}
	}
	next := *k.state.Load()
	next.spread = 0
	agreed, found := findMajorityTime(own, clocks, p.Voters)
	switch {
	case found:
		next = state{origin: agreed}
	case !p.Complete:
		return
	case !next.origin.IsZero():
		if !slices.ContainsFunc(append(clocks, own), func(c time.Time) bool { return clocksAgree(c, next.origin) }) {
			next.spread = own.Sub(next.origin).Abs()
		}
	case len(sure) > 0:
		next = state{origin: slices.MinFunc(sure, time.Time.Compare)}
	case 2*len(clocks) > p.Voters:
		next.spread = slices.MaxFunc(clocks, time.Time.Compare).Sub(slices.MinFunc(clocks, time.Time.Compare))
	}
	next.own, next.alone = own, false
	k.state.Store(&next)
}

// findMajorityTime returns a time that more than half of the voters agree with. It prefers own, which is this
// node's clock.
func findMajorityTime(own time.Time, clocks []time.Time, voters int) (time.Time, bool) {
	for _, candidate := range slices.Concat([]time.Time{own}, clocks) {
		agreeing := 0
		for _, c := range clocks {
			if clocksAgree(c, candidate) {
				agreeing++
			}
		}
		if 2*agreeing > voters {
			return candidate, true
		}
	}
	return time.Time{}, false
}
