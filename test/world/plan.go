package world

import (
	"math/rand/v2"
	"slices"
	"time"
)

// plan says which optional parts a run has. With all of them, each run would cost several times as much.
type plan struct {
	loss                                               loss
	backups, newcomer, clocks, hostile, upgrade, quiet bool
	// field is set in a field run, which has none of the parts above.
	field *fieldPlan
	// single is set in the run of a single server, which has no other part either.
	single bool
	// hidden is set in a run that only checks whether a node may fail beside that fault. field has its sites.
	hidden *hiddenFault
}

// defaultRuns is how many runs the tests make, from seed 1. Of so many seeds in a row, those with the remainders in
// fieldSeeds are field runs.
const defaultRuns = 8

var fieldSeeds = []uint64{0, 3, 6}

// voters returns how many nodes form the cluster.
func (p plan) voters() int {
	switch {
	case p.single:
		return 1
	case p.field != nil:
		return p.field.voters
	}
	return memberCount
}

// planOf returns the plan of a seed.
func planOf(seed uint64) plan {
	r := rand.New(rand.NewPCG(seed, 3))
	if at := slices.Index(fieldSeeds, seed%defaultRuns); at >= 0 {
		return plan{field: fieldPlanOf(seed/defaultRuns*uint64(len(fieldSeeds))+uint64(at), r)}
	}
	oneIn := func(n int) bool { return r.IntN(n) == 0 }
	return plan{
		loss:    losses[seed%uint64(len(losses))],
		backups: oneIn(3), newcomer: oneIn(3), clocks: oneIn(4), upgrade: oneIn(4), hostile: oneIn(6), quiet: oneIn(5),
	}
}

// step is something that happens once in a run, between the faults. try reports whether it is done.
// Until then it is called again.
type step struct {
	what string
	try  func() bool
}

// agenda has lists of steps. Each list keeps its order, and lists do not wait for each other.
type agenda [][]step

// agenda returns the steps of the run's plan.
func (w *world) agenda() agenda {
	a := agenda{w.lossSteps()}
	if w.plan.newcomer {
		a = append(a, w.membershipSteps())
	}
	if w.plan.clocks {
		a = append(a, w.clockSteps())
	}
	if w.plan.upgrade {
		a = append(a, w.upgradeSteps())
	}
	return a
}

// advance tries the next step of most lists. It returns the steps that are next then.
func (w *world) advance(a agenda) (open []string) {
	for i, steps := range a {
		if len(steps) > 0 && w.rand.IntN(3) > 0 && steps[0].try() {
			w.log.Info("STEP", "what", steps[0].what)
			a[i] = steps[1:]
		}
		if len(a[i]) > 0 {
			open = append(open, a[i][0].what)
		}
	}
	return open
}

// finish takes the steps that the faults have left over.
func (w *world) finish(a agenda) {
	var open []string
	if !w.supervise(time.Minute, func() bool { open = w.advance(a); return len(open) == 0 }) {
		w.fail("progress", "a minute after the last fault, this is not done: %q", open)
	}
}
