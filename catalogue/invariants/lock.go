package invariants

import (
	"reflect"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// lockTally counts the stored locks of one replication rule, to check the counters in the rule's record.
type lockTally struct {
	OK, Replicating, Stuck, Datasets, Unsettled uint64
	// held counts the files and bytes that the rule locks, by RSE number.
	held map[uint32]rse.Tally
}

func (c *invariants) locksOf(number uint64) *lockTally {
	if c.locks[number] == nil {
		c.locks[number] = &lockTally{held: map[uint32]rse.Tally{}}
	}
	return c.locks[number]
}

// checkFileLocks counts the locks on a file, and checks that locked replicas have no tombstone. If no work on locks is
// pending, the locks must also match the rules on the file and its ancestors.
func (c *invariants) checkFileLocks(ref kv.Ref, d *did.DID) {
	if !c.hasRules {
		require(!d.IsLocked(), "a replica is locked, and there are no rules")
		return
	}
	locked := map[uint64]uint32{}
	for i := range d.Replicas {
		r := &d.Replicas[i]
		require(len(r.Locks) == 0 || r.Tombstone == 0, "the replica at RSE %d is locked by %v and has a tombstone", r.RSE, r.Locks)
		for _, number := range r.Locks {
			locked[number]++
			c.countLock(number, d, r)
		}
	}
	if c.settled {
		c.checkWantedLocks(ref, d, func(r *rule.Rule) uint32 { return locked[r.Number] }, len(locked))
	}
}

func (c *invariants) countLock(number uint64, d *did.DID, r *did.Replica) {
	at := [2]uint32{c.mustRule(number).Account, r.RSE}
	t := c.locksOf(number)
	switch command.LockOf(r.State) {
	case command.LockOK:
		t.OK++
	case command.LockReplicating:
		t.Replicating++
	default:
		t.Stuck++
	}
	add := func(t rse.Tally) rse.Tally { return rse.Tally{Files: t.Files + 1, Bytes: t.Bytes + d.Bytes} }
	t.held[r.RSE] = add(t.held[r.RSE])
	c.used[at] = add(c.used[at])
}

// checkWantedLocks checks that a file or dataset has exactly the locks that its rules require. The function has
// returns the number of copies that a given rule locks. The parameter all is the number of rules that lock the
// DID.
func (c *invariants) checkWantedLocks(ref kv.Ref, d *did.DID, has func(r *rule.Rule) uint32, all int) {
	above := c.appendAncestors(ref, d, nil)
	if d.Lost {
		_, leaving := mustGet2(catalogue.LoadFileStep(c.v, ref))
		require(all == 0 && (len(above) == 0 || leaving), "the file is lost, and in %d collections, with %d locks", len(above), all)
		return
	}
	if d.Withdrawn {
		require(all == 0, "the file is withdrawn, and has %d locks", all)
		return
	}
	applying := 0
	for _, at := range append(above, ref) {
		for _, r := range c.rulesOn(at) {
			if d.Type == command.TypeDataset && r.Grouping == command.GroupNone {
				continue
			}
			locks := has(r)
			if locks > 0 {
				applying++
			}
			checkLockCount(r, locks)
		}
	}
	require(applying == all, "%d rules lock it, and only %d of them are on it or above it", all, applying)
}

// checkLockCount checks that locks, the number of locks that a rule has on one file or dataset, agrees with the
// number of copies that the rule asks for.
func checkLockCount(r *rule.Rule, locks uint32) {
	want := r.Copies
	switch {
	case r.Ending, r.State == command.RuleWaitingApproval, r.State == command.RuleInject:
		want = 0
	case locks < want && (r.Unmet || r.State == command.RuleSuspended):
		return // too few locks are valid if the rule lacked quota or space, or is suspended
	case locks > want && r.Surplus:
		return
	}
	require(locks == want, "rule %d locks %d copies, not %d", r.Number, locks, want)
}

// appendAncestors appends a DID's ancestors at any depth to all, each once.
func (c *invariants) appendAncestors(ref kv.Ref, d *did.DID, all []kv.Ref) []kv.Ref {
	for _, parent := range mustGet(did.ListParents(c.v, ref, d)) {
		if !slices.Contains(all, parent) {
			all = c.appendAncestors(parent, mustGet(did.MustLoad(c.v, parent)), append(all, parent))
		}
	}
	return all
}

// checkDatasetLocks checks that the locks on a dataset match its rules, unless work on locks is pending.
func (c *invariants) checkDatasetLocks(ref kv.Ref, d *did.DID) {
	if !c.hasRules || !c.settled {
		return
	}
	locks := mustGet(rule.DatasetLocks(c.v, ref))
	c.checkWantedLocks(ref, d, func(r *rule.Rule) uint32 {
		for i := range locks {
			if locks[i].Rule == r.Number {
				return uint32(len(locks[i].RSEs))
			}
		}
		return 0
	}, len(locks))
}

func (c *invariants) checkDatasetLock(key, value []byte) {
	l := mustGet(rule.ParseDatasetLock(append([]byte{kv.TableDatasetLock}, key...), value))
	r := c.mustRule(l.Rule)
	require(r.Grouping != command.GroupNone && len(l.RSEs) > 0, "rule %d locks no dataset, or nowhere: %s at %v", l.Rule, r.Grouping, l.RSEs)
	c.locksOf(l.Rule).Datasets++
	requireCanonical(value, rule.AppendDatasetLock(nil, &l))
}

// checkRuleCounters compares the counters of a rule with the recount of its locks.
func (c *invariants) checkRuleCounters(r *rule.Rule) {
	t := c.locksOf(r.Number)
	stored := lockTally{OK: r.OK, Replicating: r.Replicating, Stuck: r.Stuck, Datasets: r.DatasetLocks, Unsettled: r.Unsettled, held: t.held}
	require(reflect.DeepEqual(stored, *t), "its locks are %+v, recounted %+v", stored, *t)
	last := uint32(0)
	for _, h := range r.Held {
		counted := h.RSE > last && t.held[h.RSE] == rse.Tally{Files: h.Files, Bytes: h.Bytes}
		require(counted, "it holds %+v, recounted %+v", r.Held, t.held)
		last = h.RSE
	}
	require(len(r.Held) == len(t.held), "it holds something at %d RSEs, recounted at %d", len(r.Held), len(t.held))
}

// checkAccountUsage compares the usage of an account with the recount of the locks.
func (c *invariants) checkAccountUsage(key, value []byte) {
	u := mustGet(limit.ParseUsage(append([]byte{kv.TableAccountUsage}, key...), value))
	requireCanonical(value, limit.AppendUsage(nil, &u))
	mustGet(kv.AccountName(c.v, c.accountOfKey(key)))
	at := [2]uint32{u.Account, u.RSE}
	recounted := c.used[at]
	delete(c.used, at)
	require(u.Tally == recounted, "the rules of the account lock %+v, recounted %+v", u.Tally, recounted)
}

// reportMissingUsage reports locks whose account has no usage record at their RSE.
func (c *invariants) reportMissingUsage() {
	for at, t := range c.used {
		c.found = append(c.found, newViolation("account %d locks %+v at RSE %d and has no usage there", at[0], t, at[1]))
	}
}

// findRules records whether rules exist, and whether locks must already match them. They need not while work on locks
// is queued, or while an expired collection is being removed or restored: its files may still have their former locks.
func (c *invariants) findRules() error {
	for _, err := range rule.All(c.v) {
		if err != nil {
			return err
		}
		c.hasRules = true
		break
	}
	var err error
	if c.allHaveTurns, err = rule.AllHaveTurns(c.v); err != nil {
		return err
	}
	unsettled, err := rule.AnyUnsettled(c.v)
	if err != nil {
		return err
	}
	hidden, err := did.FindHidden(c.v)
	c.settled = !unsettled && !hidden.Any
	return err
}

// checkRSELock checks an entry in the index that lists dataset locks by RSE and dataset.
func (c *invariants) checkRSELock(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	c.requireLockAt(id, append([]byte{kv.TableDatasetLock}, rest...))
	requireCanonical(value, nil)
}

// checkRSERule checks an entry in the index that lists dataset locks by RSE and rule.
func (c *invariants) checkRSERule(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	number, dataset := mustGet2(kv.ParseNumber(rest))
	c.requireLockAt(id, kv.AppendNumber(kv.AppendRef0([]byte{kv.TableDatasetLock}, mustGet(kv.ParseRef(dataset))), number))
	requireCanonical(value, nil)
}

// requireLockAt checks that the dataset lock with a key exists, and includes an RSE.
func (c *invariants) requireLockAt(id uint32, lock []byte) {
	record, found := mustGet2(c.v.Get(lock))
	require(found && slices.Contains(mustGet(rule.ParseDatasetLock(lock, record)).RSEs, id), "no such lock is at the RSE")
}

// checkLockIndexed checks that a dataset lock is in the indexes of each of its RSEs.
func (c *invariants) checkLockIndexed(key, value []byte) {
	if lock := append([]byte{kv.TableDatasetLock}, key...); mustGet(kv.IndexCovers(c.v, lock)) {
		l := mustGet(rule.ParseDatasetLock(lock, value))
		for _, id := range l.RSEs {
			c.requireValue(append(kv.IDKey(kv.TableRSELock, id), key...), nil, "the index of locks by RSE")
			c.requireValue(kv.AppendRef(kv.AppendNumber(kv.IDKey(kv.TableRSERule, id), l.Rule), l.Dataset), nil, "the index of locks by RSE and rule")
		}
	}
}
