package heapgate

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// account is an account that has reads at the gate, or has had some since the last measurement.
type account struct {
	reads, mostReads int // now, and since the heap became tight
	// charge is how much the heap has grown while the account was reading, in bytes. The account that holds the memory
	// was reading during its growth, so a bystander's charge is rarely larger.
	charge int64
	// sureCharge is the part of charge that no other work can have caused.
	sureCharge int64
	// firstSteps is the most growth that reads may have caused before they arrived, since the last measurement.
	firstSteps int64
	// hasRun and hasLost say whether a read has run, or has left, since the last measurement.
	hasRun, hasLost bool
	// permitTime is how long the account has had the permit since it went to the end of the queue, which sets hadPermit.
	permitTime time.Duration
	hadPermit  bool
}

func (g *Gate) isHeavy(a *account) bool { return a.charge >= g.levels.heavy }

func (g *Gate) excess(live int64) int64 { return max(live-g.levels.usual, 0) }

// Mark returns the value for Read.Mark of a read that begins now. It never waits.
func (g *Gate) Mark() int64 { return g.growth.Load() }

// chargeFirstStep charges an arriving read for the growth since it began, and later for what no collection has seen yet.
// The first steps of many reads can fill the heap. The charge is small, because one step holds little.
func (g *Gate) chargeFirstStep(r *Read) {
	a := r.owner
	seen := min(g.Mark()-r.Mark, g.levels.firstStep, g.excess(g.live)-a.charge)
	a.charge += seen
	a.sureCharge += seen
	a.firstSteps += g.levels.firstStep - seen
}

// measure settles the charges if a collection has ended since the last call.
func (g *Gate) measure() {
	if live := g.cfg.Heap.Live(); live != g.live {
		g.settle(live)
	}
}

// settle charges the heap's change to the accounts that have run. If heavy reads have left, they explain a decrease.
func (g *Gate) settle(live int64) {
	excess := g.excess(live)
	change := excess - g.excess(g.live)
	worked := g.worked.Load()
	isSure := worked == g.workedBefore
	g.workedBefore = worked - g.working.Load()
	if isSure {
		g.growth.Add(max(change, 0))
	}
	for _, a := range g.accounts {
		isAffected := a.hasRun
		if change < 0 && g.hasLost {
			isAffected = a.hasLost
		}
		share := change
		if !isAffected {
			share = min(max(change, 0), a.firstSteps)
		}
		if isSure {
			a.sureCharge = max(a.sureCharge+share, 0)
		}
		a.charge = min(max(a.charge+share, 0), excess)
		a.sureCharge = min(a.sureCharge, a.charge)
		a.hasRun, a.hasLost, a.firstSteps = false, false, 0
		if g.live < g.levels.tight {
			a.mostReads = a.reads
		}
	}
	maps.DeleteFunc(g.accounts, func(_ string, a *account) bool { return a.reads == 0 })
	g.live, g.hasLost = live, false
	g.leastLive = min(g.leastLive, live)
	if len(g.reads) == 1 && live < g.levels.tight && !g.isBusy() && !g.isCopying { // earlier company has filled nothing
		g.reads[0].hadCompany, g.reads[0].worked = false, worked
	}
	now := time.Now()
	for _, r := range g.reads { // a step in progress counts in the next measurement too
		r.owner.hasRun = r.owner.hasRun || !r.isWaiting && r.sendingTo == nil && now.Before(r.activeUntil)
	}
}

func anyCharge(a *account) int64  { return a.charge }
func sureCharge(a *account) int64 { return a.sureCharge }

// areReadsToBlame reports whether the charges are large enough that it may help to end reads.
func (g *Gate) areReadsToBlame(charge func(*account) int64) bool {
	var sum int64
	for _, a := range g.accounts {
		sum += charge(a)
	}

	// Accounts that read together are charged for the same growth, so the sum can exceed it.
	growth := g.live - g.leastLive
	return min(sum, growth) > g.levels.guilty
}

// heaviest returns the account whose reads must end, and the bytes that they have taken in. Charges within an eighth of
// the largest show that the heap has filled before the permit could separate the accounts. That takes many reads at once,
// so their number decides among those accounts.
func (g *Gate) heaviest(charge func(*account) int64) (heaviest *account, bytes int64) {
	taken := map[*account]int64{}
	var largest int64
	for _, r := range g.reads {
		taken[r.owner] += r.bytes
		largest = max(largest, charge(r.owner))
	}
	suspects := slices.DeleteFunc(slices.Collect(maps.Keys(taken)), func(a *account) bool { return charge(a) < largest/8*7 })
	heaviest = slices.MaxFunc(suspects, func(a, b *account) int {
		return cmp.Or(cmp.Compare(a.mostReads, b.mostReads), cmp.Compare(charge(a), charge(b)), cmp.Compare(taken[a], taken[b]))
	})
	return heaviest, taken[heaviest]
}
