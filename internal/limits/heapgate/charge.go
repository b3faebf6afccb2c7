package heapgate

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// account is an account that has reads at the gate.
type account struct {
	reads int
	// charge is how much the heap has grown while the account was reading, in bytes. The account that holds the memory
	// was reading during all of its growth, so no bystander has a larger charge.
	charge int64
	// sureCharge is the part of charge that no other work can have caused.
	sureCharge int64
	// chargedFrom is the gate's Mark since which the account has been charged for every change.
	chargedFrom int64
	// hasRun and hasLost say whether a read has run, or has left, since the last measurement.
	hasRun, hasLost bool
	// turnTime is how long the account has had the turn since it went to the end of the queue, which sets hadTurn.
	turnTime time.Duration
	hadTurn  bool
}

func (g *Gate) isHeavy(a *account) bool { return a.charge >= g.levels.heavy }

func (g *Gate) excess(live int64) int64 { return max(live-g.levels.usual, 0) }

// Mark returns the value for Read.Mark of a read that begins now. It never waits.
func (g *Gate) Mark() int64 { return g.growth.Load() }

// chargeFirstStep charges a read's account for the growth before the read met the gate. The first steps of many reads
// can fill the heap, and only bystanders would have been charged for that.
func (g *Gate) chargeFirstStep(r *Read) {
	a := r.owner
	missed := min(max(a.chargedFrom-r.Mark, 0), g.excess(g.live)-a.charge)
	a.charge, a.sureCharge = a.charge+missed, a.sureCharge+missed
	a.chargedFrom, a.hasRun = min(a.chargedFrom, r.Mark), true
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
	if isSure && len(g.accounts) > 0 {
		g.growth.Add(change)
	}
	for _, a := range g.accounts {
		isAffected := a.hasRun
		if change < 0 && g.hasLost {
			isAffected = a.hasLost
		}
		if isAffected {
			a.charge = max(a.charge+change, 0)
		} else {
			a.chargedFrom = g.Mark()
		}
		if isAffected && isSure {
			a.sureCharge = max(a.sureCharge+change, 0)
		}
		a.charge = min(a.charge, excess)
		a.sureCharge, a.hasRun, a.hasLost = min(a.sureCharge, a.charge), false, false
	}
	g.live, g.hasLost = live, false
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
	return sum > g.levels.guilty
}

// heaviest returns the account with the largest charge, and the bytes that its reads have taken in. Charges are close
// if the heap has filled before turns could separate them. That takes many reads at once, so their number decides then.
func (g *Gate) heaviest(charge func(*account) int64) (heaviest *account, bytes int64) {
	taken := map[*account]int64{}
	var largest int64
	for _, r := range g.reads {
		taken[r.owner] += r.bytes
		largest = max(largest, charge(r.owner))
	}
	suspects := slices.DeleteFunc(slices.Collect(maps.Keys(taken)), func(a *account) bool { return charge(a) < largest/8*7 })
	heaviest = slices.MaxFunc(suspects, func(a, b *account) int {
		return cmp.Or(cmp.Compare(a.reads, b.reads), cmp.Compare(charge(a), charge(b)), cmp.Compare(taken[a], taken[b]))
	})
	return heaviest, taken[heaviest]
}
