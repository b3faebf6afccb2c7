package heapgate

import (
	"slices"
	"time"
)

// permitLength is how long a heavy account runs while another waits. With a shorter time, all reads grow at once.
const permitLength = 3 * time.Second

// permit is the right of one heavy account to run while the heap is tight. Its zero value belongs to none.
type permit struct {
	of     *account
	began  time.Time
	charge int64 // the account's charge at that time
}

// isBehind reports whether a read must wait for other reads. It gives the free permit to the first read that wants it.
func (g *Gate) isBehind(r *Read, now time.Time, waited time.Duration) bool {
	if g.live < g.levels.tight || !g.isHeavy(r.owner) {
		return false
	}
	if g.permit.of == nil && g.nextForPermit(now) == r && !g.isUnsettledFor(r.owner) {
		g.permit = permit{of: r.owner, began: now, charge: r.owner.charge}
	}
	if r.isDueToTrickle(waited) {
		return false
	}
	if g.permit.of != r.owner || g.hasOtherHeavyRun(r.owner) { // a bystander may have become heavy since the permit was given
		return true
	}
	return g.runner(now) != r
}

// runner returns the first read of the permit's account that is not waiting for its client, or nil.
func (g *Gate) runner(now time.Time) *Read {
	for _, r := range g.reads {
		if r.owner == g.permit.of && now.Before(r.activeUntil) {
			return r
		}
	}
	return nil
}

// nextForPermit returns the read that may take the permit next, or nil. An account that has not had it may be a mere
// bystander, so it overtakes accounts with a larger charge or more reads.
func (g *Gate) nextForPermit(now time.Time) (next *Read) {
	for _, r := range g.reads {
		if !now.Before(r.activeUntil) || !g.isHeavy(r.owner) {
			continue
		}
		if next == nil || !r.owner.hadPermit && r.owner.charge*int64(r.owner.reads) < next.owner.charge*int64(next.owner.reads) {
			next = r
		}
	}
	return next
}

// isUnsettledFor reports whether the next collection would mix an account's growth with that of another heavy one.
func (g *Gate) isUnsettledFor(next *account) bool {
	return g.hasOtherHeavyRun(next) || g.hasLost && !next.hasLost
}

// hasOtherHeavyRun reports whether another heavy account has run since the last measurement.
func (g *Gate) hasOtherHeavyRun(own *account) bool {
	for _, a := range g.accounts {
		if a != own && a.hasRun && g.isHeavy(a) {
			return true
		}
	}
	return false
}

// advancePermit takes the permit from an account that no longer uses it, needs a collection first, or has had it for long.
func (g *Gate) advancePermit(now time.Time) {
	owner := g.permit.of
	if owner == nil {
		return
	}
	runner, used := g.runner(now), owner.permitTime+now.Sub(g.permit.began)
	switch {
	case used >= permitLength:
		if owner.charge-g.permit.charge < g.levels.heavy { // the account's other reads gain nothing by waiting for this one
			g.moveToEnd(func(r *Read) bool { return r == runner })
		}
		g.moveToEnd(func(r *Read) bool { return r.owner == owner })
		g.permit, owner.permitTime, owner.hadPermit = permit{}, 0, true
	case runner == nil, !g.isHeavy(owner), g.hasOtherHeavyRun(owner): // it keeps its place in the queue for the rest of its time
		g.permit, owner.permitTime = permit{}, used
	}
}

func (g *Gate) moveToEnd(isMoved func(*Read) bool) {
	moved := slices.DeleteFunc(slices.Clone(g.reads), func(r *Read) bool { return !isMoved(r) })
	g.reads = append(slices.DeleteFunc(g.reads, isMoved), moved...)
}

// awaitsSettlement reports whether only a collection can pass the permit on.
func (g *Gate) awaitsSettlement(now time.Time) bool {
	next := g.nextForPermit(now)
	return g.permit.of == nil && next != nil && next.isWaiting && g.isUnsettledFor(next.owner)
}
