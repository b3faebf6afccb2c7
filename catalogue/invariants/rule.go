package invariants

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// checkRuleRecord checks the record of a rule, its entries in the indexes, and its counters against the
// locks that the scan of DIDs has counted.
func (c *invariants) checkRuleRecord(key, value []byte) {
	number, rest := mustGet2(kv.ParseNumber(key))
	requireKeyEnd(rest)
	r := mustGet(rule.ParseRecord(number, value))
	requireCanonical(value, rule.AppendRecord(nil, r))
	for _, text := range [...]string{r.Expression, r.SourceExpression, r.Weight, r.Activity, r.Subscription} {
		require(text == "" || names.IsPlainText(text), "the text %.64q of the rule has control characters", text)
	}
	mustGet(kv.AccountName(c.v, r.Account))
	c.checkRuleIndexes(r)
	c.checkRuleFamily(r)
	c.checkRuleCounters(r)
	checkRuleState(r)
}

func (c *invariants) checkRuleIndexes(r *rule.Rule) {
	number := kv.AppendNumber(nil, r.Number)
	c.requireValue(append([]byte{kv.TableRuleID}, r.ID[:]...), number, "the index by id")
	c.requireValue(append(kv.AppendRef0([]byte{kv.TableDIDRule}, r.DID), number...), nil, "the index by DID")
	if willExpire(r) {
		c.requireValue(append(kv.TimeKey(kv.TableRuleEnd, r.Expires), number...), nil, "the index of ends")
	}
	if r.Wake != 0 {
		c.requireValue(append(kv.TimeKey(kv.TableRuleWake, r.Wake), number...), nil, "the index of rules that wake")
	}
	if mustGet(kv.IndexCovers(c.v, append([]byte{kv.TableRule}, number...))) {
		for _, key := range r.IndexKeys() {
			c.requireValue(key, nil, "the index of rules")
		}
	}
}

func (c *invariants) checkRuleIndex(key, value []byte) {
	number, _ := mustGet2(kv.ParseNumber(key[max(len(key)-8, 0):]))
	requireAmong(c.mustRule(number).IndexKeys(), kv.TableRuleIndex, key, value)
}

// willExpire reports whether a rule expires at its expiry time. It does not if it is locked, waits for
// a child rule, or is already ending.
func willExpire(r *rule.Rule) bool { return r.Expires != 0 && !r.Locked && r.Child == 0 && !r.Ending }

// checkRuleFamily checks that parent and child rules refer to each other.
func (c *invariants) checkRuleFamily(r *rule.Rule) {
	if r.Child != 0 {
		child, found := mustGet2(rule.Load(c.v, r.Child))
		require(found && slices.Contains(child.Parents, r.Number), "it waits for rule %d, which does not know", r.Child)
	}
	for _, number := range r.Parents {
		parent, found := mustGet2(rule.Load(c.v, number))
		require(found && parent.Child == r.Number, "rule %d is to wait for it and does not", number)
	}
}

// checkRuleState checks that the state of a rule follows from its locks.
func checkRuleState(r *rule.Rule) {
	want := command.RuleOK
	switch {
	case r.Ending || r.State == command.RuleSuspended:
		return
	case r.State == command.RuleInject || r.State == command.RuleWaitingApproval:
		require(r.Locks()+r.DatasetLocks == 0, "it is %s and has %d locks on files and %d on datasets", r.State, r.Locks(), r.DatasetLocks)
		return
	case r.Stuck > 0 || r.Unmet:
		want = command.RuleStuck
	case r.Replicating > 0 || r.Unsettled > 0:
		want = command.RuleReplicating
	}
	require(r.State == want && (r.Error == "" || want == command.RuleStuck), "it is %s, and its locks say %s (%q)", r.State, want, r.Error)
}

// checkRuleID checks that the index of rules by id refers to the rule with that id.
func (c *invariants) checkRuleID(key, value []byte) {
	number, _ := mustGet2(kv.ParseNumber(value))
	r := c.mustRule(number)
	require(string(key) == string(r.ID[:]), "rule %d has the id %x", number, r.ID)
}

// checkDIDRule checks one entry of the index that finds a DID's replication rules. The entry must refer to a rule
// on that DID. The DID must have the flag Ruled, which says that it has rules. If the rule is locked, the DID must
// also have the flag Kept, which keeps it beyond its lifetime.
func (c *invariants) checkDIDRule(key, value []byte) {
	ref, rest := mustGet2(kv.ParseRef0(key))
	number, _ := mustGet2(kv.ParseNumber(rest))
	r := c.mustRule(number)
	require(r.DID == ref, "rule %d is about %d:%s", number, r.DID.Scope, r.DID.Name)
	requireCanonical(value, nil)
	if r.Ending {
		// A rule that is being deleted can outlive its DID. The DID may be gone, or replaced by a new one with the
		// same name, so the checks of its record below do not apply.
		return
	}
	d, found := mustGet2(did.Load(c.v, ref))
	require(found, "rule %d does not end, and its DID is gone", number)
	require(d.Ruled, "the DID is not marked as having rules")
	require(!r.Locked || d.Kept, "rule %d is locked, and the DID is not marked as kept", number)
	require(d.Type == r.Type, "rule %d is about a %s, and the DID is a %s", number, r.Type, d.Type)
}

// checkRuledFlag checks that a DID whose record says that it has replication rules has at least one.
func (c *invariants) checkRuledFlag(ref kv.Ref, d *did.DID) {
	require(!d.Ruled || len(c.rulesOn(ref)) > 0, "the DID is marked as having rules and has none")
}

// checkRuleEnd checks that an entry in the index of rules by expiry time refers to a rule that expires at that time.
func (c *invariants) checkRuleEnd(key, value []byte) {
	r, at := c.ruleTime(key, value)
	require(willExpire(r) && r.Expires == at, "nothing happens to rule %d at that time", r.Number)
}

// checkRuleWake checks that an entry in the index of rules by start or retry time refers to a rule that is due to
// start or be retried at that time.
func (c *invariants) checkRuleWake(key, value []byte) {
	r, at := c.ruleTime(key, value)
	require(r.Wake == at, "nothing happens to rule %d at that time", r.Number)
}

// ruleTime returns the rule and the time of an entry in an index of rules by time.
func (c *invariants) ruleTime(key, value []byte) (*rule.Rule, int64) {
	at, rest := mustGet2(kv.ParseNumber(key))
	number, _ := mustGet2(kv.ParseNumber(rest))
	requireCanonical(value, nil)
	return c.mustRule(number), int64(at)
}

func (c *invariants) checkRuleHistory(key, value []byte) {
	past := mustGet(rule.ParsePast(append([]byte{kv.TableRuleHistory}, key...), value))
	ref, _ := mustGet2(kv.ParseRef0(key))
	require(ref == past.DID, "the rule was about %d:%s", past.DID.Scope, past.DID.Name)
	requireCanonical(value, rule.AppendPast(nil, past.Rule))
}

// checkTurn reads an entry of kv.TableTurn, and notes that its DID is queued. That table queues the DIDs that wait
// for a rule to update their locks, by the rule's account. The entry's account is not checked, because the rule may
// have moved to another account since.
func (c *invariants) checkTurn(key, value []byte) {
	_, rest := mustGet2(kv.ParseID(key))
	_, rest = mustGet2(kv.ParseNumber(rest))
	c.turns[string(rest)] = true
	requireCanonical(value, nil)
}

// checkUnsettled checks a record which says that a DID waits for some rules to update its locks. The DID must also
// be in the queue of that background work (kv.TableTurn). For each of those rules, it counts one pending update.
func (c *invariants) checkUnsettled(key, value []byte) {
	u := mustGet(rule.ParseUnsettled(append([]byte{kv.TableUnsettled}, key...), value))
	for _, number := range u.Rules {
		c.locksOf(number).Unsettled++
	}
	require(!c.allHaveTurns || c.turns[string(key)], "no rule has a turn for it, so it is never settled")
	requireCanonical(value, rule.AppendUnsettled(nil, u))
}

// mustRule loads a rule that another record refers to by its number. A missing rule violates an invariant.
func (c *invariants) mustRule(number uint64) *rule.Rule {
	r, found := mustGet2(rule.Load(c.v, number))
	require(found, "rule %d does not exist", number)
	return r
}

func (c *invariants) rulesOn(ref kv.Ref) []*rule.Rule {
	return mustGet(kv.Collect(rule.OfDID(c.v, ref)))
}
