package limit

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// attributeMock is the attribute of an RSE at which accounts need no quota.
const attributeMock = "mock"

// Allowance computes how many more bytes the rules of an account may lock under its quotas.
// UsageChanges.Allowance creates it.
type Allowance struct {
	v       kv.View
	account uint32
	pending *UsageChanges
	byRSE   map[uint32]*rseQuota // cache of the account's quota at each RSE looked up so far
	globals []*globalQuota
	cost    int
}

// Cost returns the work that the quota checks have done since the previous call of Cost. The unit is one record
// read. The evaluation of RSE expressions counts as the number of reads that would take as long.
func (a *Allowance) Cost() int {
	cost := a.cost
	a.cost = 0
	return cost
}

// quota is a limit in bytes with the usage that counts against it.
type quota struct{ limit, used int64 }

func (r *quota) bytesLeft() int64 {
	if r.limit < 0 {
		return math.MaxInt64
	}
	return r.limit - r.used
}

// addUsage adds bytes to the usage, saturating at math.MaxInt64.
func (r *quota) addUsage(bytes int64) {
	if bytes > 0 && r.used > math.MaxInt64-bytes {
		r.used = math.MaxInt64
		return
	}
	r.used += bytes
}

// budget tracks two measures of usage against one limit. The embedded quota counts the bytes that the account's
// rules lock. The field held counts these bytes plus, since feature level 10, the unlocked replicas that the account
// has registered.
type budget struct {
	quota
	held quota
}

func newBudget(limit int64) budget { return budget{quota{limit: limit}, quota{limit: limit}} }

func (r *budget) addLockedAndUnlocked(locked, unlocked int64) {
	r.addUsage(locked)
	r.held.addUsage(locked)
	r.held.addUsage(unlocked)
}

// rseQuota is an account's quota and usage at one RSE.
type rseQuota struct {
	budget
	space int64 // bytes left under the RSE's limit on the total size of all its replicas
}

// globalQuota is an account's quota over all RSEs of an expression, with these RSEs.
type globalQuota struct {
	budget
	rses       map[uint32]bool
	expression string
}

// Allowance returns the remaining quotas of the account with the given id. The result also reflects usage changes
// that are added to c later. A global limit whose RSE expression has become invalid applies to no RSE.
func (c *UsageChanges) Allowance(v kv.View, account uint32) (*Allowance, error) {
	if a := c.allowances[account]; a != nil {
		return a, nil
	}
	a := &Allowance{v: v, account: account, pending: c, byRSE: map[uint32]*rseQuota{}}
	for limit, err := range Globals(v, account) {
		if err != nil {
			return nil, err
		}
		g, err := a.newGlobalQuota(limit)
		if err != nil {
			return nil, err
		}
		a.globals = append(a.globals, g)
	}
	if c.allowances == nil {
		c.allowances = map[uint32]*Allowance{}
	}
	c.allowances[account] = a
	return a, nil
}

func (a *Allowance) newGlobalQuota(limit Global) (*globalQuota, error) {
	g := &globalQuota{newBudget(limit.Bytes), map[uint32]bool{}, limit.Expression}
	e, err := rse.ParseExpression(limit.Expression)
	if err != nil {
		return g, nil
	}
	selected, err := e.Evaluate(a.v)
	if err != nil {
		return nil, err
	}
	rses, err := kv.NextID(a.v, kv.IDRSE)
	if err != nil {
		return nil, err
	}
	a.cost += len(limit.Expression) * int(rses) / rse.EvaluationSpeed
	for _, r := range selected {
		g.rses[r.ID] = true
		if err := a.countAt(r.ID, &g.budget); err != nil {
			return nil, err
		}
	}
	return g, nil
}

// countAt adds the bytes that the account uses at the RSE with id element to the usage in r. It includes the
// changes that the running command has made so far.
func (a *Allowance) countAt(element uint32, r *budget) error {
	a.cost++
	u, err := GetUsage(a.v, a.account, element)
	if err != nil {
		return err
	}
	at := usageID{a.account, element}
	locked := quota{used: a.pending.changedBytes(at.account, at.rse)}
	locked.addUsage(clampToInt64(u.Bytes))
	claims, err := rse.GetClaims(a.v, a.account, element)
	r.addLockedAndUnlocked(locked.used, clampToInt64(claims.Unlocked+uint64(a.pending.unlocked[at])))
	return err
}

// applyChanges updates the account's usage under its quota at an RSE, and under each global quota that covers the
// RSE. locked and unlocked are the running command's changes in the bytes that the account's rules lock, and in
// the bytes of its replicas that no rule locks.
func (a *Allowance) applyChanges(rse uint32, locked, unlocked int64) {
	if p := a.byRSE[rse]; p != nil {
		p.addLockedAndUnlocked(locked, unlocked)
	}
	for _, g := range a.globals {
		if g.rses[rse] {
			g.addLockedAndUnlocked(locked, unlocked)
		}
	}
}

// Allows reports whether the account may lock size more bytes at an RSE. As in Rucio, the free local quota
// must exceed size, and each free global quota must be positive and at least size. Since feature level 13, an account
// that has unlocked replicas there may fill its local quota, so that a rule can keep all that it has registered.
func (a *Allowance) Allows(r *rse.RSE, size uint64) (bool, error) {
	return a.allowsBytes(r, size, (*budget).bytesLeft, func(b *budget) bool { return b.held.used > b.used })
}

// AllowsNew is like Allows, for a replica that the account has not registered at the RSE yet. It also counts the
// account's registered but unlocked replicas against the quota. Since feature level 13, the replica may fill the quota.
func (a *Allowance) AllowsNew(r *rse.RSE, size uint64) (bool, error) {
	return a.allowsBytes(r, size, func(b *budget) int64 { return b.held.bytesLeft() }, func(*budget) bool { return true })
}

func (a *Allowance) allowsBytes(r *rse.RSE, size uint64, leftOf func(*budget) int64, mayFill func(*budget) bool) (bool, error) {
	if _, mock := r.Attribute(attributeMock); mock {
		return true, nil
	}
	p, err := a.quotaAt(r.ID)
	if err != nil {
		return false, err
	}
	if left := leftOf(&p.budget); left <= clampToInt64(size) {
		if fills := left > 0 && uint64(left) == size; !fills || !mayFill(&p.budget) {
			return false, nil
		}
		if level13, err := kv.Reached(a.v, kv.Level13); err != nil || !level13 {
			return false, err
		}
	}
	for _, g := range a.globals {
		if left := leftOf(&g.budget); g.rses[r.ID] && (left <= 0 || left < clampToInt64(size)) {
			return false, nil
		}
	}
	return true, nil
}

// AllowsAmong reports whether the account's quotas at the given RSEs together allow a number of copies of
// a collection of size bytes. The result is optimistic, because a file cannot be split between RSEs.
func (a *Allowance) AllowsAmong(rses []*rse.RSE, size uint64, copies int) (bool, error) {
	rooms, all := make([]int64, len(rses)), quota{}
	for i, r := range rses {
		rooms[i] = clampToInt64(size)
		if _, mock := r.Attribute(attributeMock); !mock {
			p, err := a.quotaAt(r.ID)
			if err != nil {
				return false, err
			}
			rooms[i] = max(min(rooms[i], p.bytesLeft()), 0)
		}
		all.addUsage(rooms[i])
	}
	wanted := quota{}
	for range copies {
		wanted.addUsage(clampToInt64(size))
	}
	if all.used < wanted.used {
		return false, nil
	}
	for _, g := range a.globals {
		outside := quota{}
		for i, r := range rses {
			if _, mock := r.Attribute(attributeMock); mock || !g.rses[r.ID] {
				outside.addUsage(rooms[i])
			}
		}
		if wanted.used-outside.used > max(g.bytesLeft(), 0) {
			return false, nil
		}
	}
	return true, nil
}

// HasSpace reports whether size more bytes fit under the RSE's own limit on the total size of its
// replicas.
func (a *Allowance) HasSpace(r *rse.RSE, size uint64) (bool, error) {
	if _, mock := r.Attribute(attributeMock); mock {
		return true, nil
	}
	p, err := a.quotaAt(r.ID)
	return err == nil && p.space >= clampToInt64(size), err
}

func (a *Allowance) quotaAt(element uint32) (*rseQuota, error) {
	if p := a.byRSE[element]; p != nil {
		return p, nil
	}
	a.cost += 2 // two record reads: the account's limit and the RSE's limit
	bytes, _, err := GetLocal(a.v, a.account, element)
	if err != nil {
		return nil, err
	}
	p := &rseQuota{budget: newBudget(bytes)}
	if err := a.countAt(element, &p.budget); err != nil {
		return nil, err
	}
	if p.space, err = spaceLeft(a.v, a.account, element); err != nil {
		return nil, err
	}
	a.byRSE[element] = p
	return p, nil
}

// HasSpace reports whether an account may add size more bytes under an RSE's limit on the total size of its replicas.
// It is like Allowance.HasSpace, without the cache.
func HasSpace(v kv.View, account uint32, r *rse.RSE, size uint64) (bool, error) {
	if _, mock := r.Attribute(attributeMock); mock {
		return true, nil
	}
	space, err := spaceLeft(v, account, r.ID)
	return err == nil && space >= clampToInt64(size), err
}

// spaceLeft returns how many more bytes an account may add to an RSE under the RSE's limit on the total size of its
// replicas.
func spaceLeft(v kv.View, account, element uint32) (int64, error) {
	total, limited, err := rse.FindLimit(v, element, rse.LimitTotal)
	if err != nil || !limited {
		return math.MaxInt64, err
	}
	held, err := rse.GetCounters(v, element)
	if err != nil {
		return 0, err
	}
	unread, err := rse.UnreadOfOthers(v, account, element)
	r := quota{total, clampToInt64(held.Total().Bytes - unread)}
	return r.bytesLeft(), err
}

// clampToInt64 converts a byte count to int64, saturating at math.MaxInt64.
func clampToInt64(bytes uint64) int64 { return int64(min(bytes, math.MaxInt64)) }
