package migration

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// ruleUpdate holds the options that one request changes in a rule.
type ruleUpdate map[string]any

func (r *run) setOptions(ctx context.Context, id string, set ruleUpdate) error {
	return r.target.Call(ctx, http.MethodPut, []string{"rules", id}, map[string]any{"options": set}, nil)
}

// rulePair is a rule of the source (field want) and its counterpart at the target (field is).
type rulePair struct {
	want, is *rule
	// child is the target's counterpart of the source rule's child rule, or nil. A rule does not expire before its child
	// is satisfied.
	child *rule
}

func pairOf(want *rule, there, here ruleSet) rulePair {
	p := rulePair{want: want, is: here.byKey[want.key()]}
	if child := there.byID[stringOrEmpty(want.ChildID)]; child != nil {
		p.child = here.byKey[child.key()]
	}
	return p
}

// cannotWait reports whether the link from a moved rule to its replacement cannot be copied to the migration's
// target. A moved rule does not expire until its replacement, the child rule, is satisfied. The target cannot
// create that link if the child is missing or already satisfied there.
func (p rulePair) cannotWait() bool {
	return p.want.ChildID != nil && (p.child == nil || p.child.State == ruleOK && stringOrEmpty(p.is.ChildID) != p.child.ID)
}

// ruleChange is a request that updates a rule at the migration's target. names lists the properties in which the
// rule differs from the source's, for the migration report.
type ruleChange struct {
	names []string
	set   ruleUpdate
	// needed is set if the later changes must be skipped when this one is refused.
	needed bool
}

// compareRule reports how a rule at the target differs from the source's. Some properties, such as the grouping,
// cannot be updated. If one of them differs, it ends the target's rule and returns true, and the caller recreates
// the rule. It never does so at a Rucio target, which refuses an identical rule until a daemon has removed the
// ended one.
func (r *ruleCopier) compareRule(ctx context.Context, p rulePair) (again bool, err error) {
	otherState, err := r.hasOtherState(ctx, p)
	if err != nil {
		return false, err
	}
	var names []string
	for _, c := range r.changesOf(p) {
		names = append(names, c.names...)
	}
	if otherState {
		names = append(names, p.is.State+" instead of "+p.want.State)
	}
	fixed := r.unchangeableDifferences(p)
	if names = append(names, fixed...); len(names) == 0 {
		return false, nil
	}
	name := p.want.key().String()
	r.reportDifference(Difference{Kind: kindRule, Item: name, Change: Update, Detail: strings.Join(names, ", ")})
	if !r.copies || len(fixed) == 0 || r.system.rucio {
		return false, nil
	}
	if err = r.endRule(ctx, &p.is.Rule); isItemRefused(err) {
		r.reportRefusal(kindRule, name, err)
		return false, nil
	}
	return true, err
}

// hasOtherState reports whether a rule's state at the migration's target differs from its state at the source in a
// way that matters. If the rule is stuck or replicating at the source, progress at the target is no difference,
// because the target retries transfers by itself.
func (r *ruleCopier) hasOtherState(ctx context.Context, p rulePair) (bool, error) {
	switch want, is := p.want.State, p.is.State; {
	case is == want:
		return false, nil
	case is == ruleWaiting || is == ruleSuspended || want == ruleSuspended:
		return true, nil
	case want == ruleOK:
		repairs, err := r.waitsOnlyForRepairs(ctx, p.is)
		return !repairs, err
	}
	return false, nil
}

// unchangeableDifferences names the differences of a rule that no update can correct.
func (r *ruleCopier) unchangeableDifferences(p rulePair) (names []string) {
	want, is := p.want, p.is
	for _, c := range []struct {
		name    string
		differs bool
	}{
		{"notify", notifyOf(want) != notifyOf(is)},
		{"grouping", want.Grouping != is.Grouping},
		{"weight", stringOrEmpty(want.Weight) != stringOrEmpty(is.Weight)},
		{"ignore_availability", want.IgnoreAvailability != is.IgnoreAvailability && !r.system.rucio},
		{"ignore_account_limit", want.IgnoresQuota != is.IgnoresQuota && !r.system.rucio},
	} {
		if c.differs {
			names = append(names, c.name)
		}
	}
	return names
}

// waitsOnlyForRepairs recognizes a harmless reason why a rule is satisfied at the source but not at the target.
// When a replica becomes bad or unavailable, the source's rule stays satisfied until a daemon has processed it. The
// target may already be replacing it. The result is true if all unsatisfied locks of the target's rule are on files
// with such a replica.
func (r *ruleCopier) waitsOnlyForRepairs(ctx context.Context, is *rule) (repairs bool, err error) {
	if !r.anyDamaged.Load() {
		return false, nil
	}
	for lock, err := range r.target.LocksOf(ctx, is.ID) {
		if isItemRefused(err) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if lock.State != ruleOK {
			if repairs = r.damaged.has(client.DIDName{Scope: lock.Scope, Name: lock.Name}); !repairs {
				return false, nil
			}
		}
	}
	if repairs {
		r.repairing.put(is.ID, true)
		r.noteInexact(kindRule, is.key().String(), "satisfied at the source, but the target already replaces a bad or unavailable replica")
	}
	return repairs, nil
}

// changesOf returns the requests that make the target's rule equal to the source's, in the order to send them.
func (r *ruleCopier) changesOf(p rulePair) (changes []ruleChange) {
	want, is := p.want, p.is
	change := func(differs bool, name, key string, value any) {
		if differs {
			changes = append(changes, ruleChange{names: []string{name}, set: ruleUpdate{key: value}})
		}
	}
	// Only a Rucio target needs a separate request to change the rule's state. A Dapple target gets the state
	// later, in the requests that set the rule's locks.
	switch {
	case !r.system.rucio:
	case is.State == ruleWaiting && want.State != ruleWaiting:
		changes = append(changes, ruleChange{set: ruleUpdate{"approve": true}})
	// To resume a suspended rule in Rucio, mark it as stuck: Rucio's repair daemon then evaluates it again.
	case is.State == ruleSuspended && want.State != ruleSuspended:
		changes = append(changes, ruleChange{set: ruleUpdate{"state": "stuck"}})
	}
	change(stringOrEmpty(want.Comment) != stringOrEmpty(is.Comment), "comment", "comment", want.Comment)
	change(want.Activity != is.Activity, "activity", "activity", want.Activity)
	change(want.PurgeReplicas != is.PurgeReplicas, "purge_replicas", "purge_replicas", want.PurgeReplicas)
	change(want.Priority != is.Priority, "priority", "priority", want.Priority)
	change(canonicalJSON(want.metaJSON()) != canonicalJSON(is.metaJSON()), "meta", "meta", want.metaJSON())
	// A server clears a rule's expression for source RSEs while it replaces one of the rule's bad replicas. So do
	// not copy the expression to the target again while such a repair runs there.
	change(stringOrEmpty(want.SourceExpression) != stringOrEmpty(is.SourceExpression) && (is.SourceExpression != nil || !r.repairing.has(is.ID)),
		"source_replica_expression", "source_replica_expression", want.SourceExpression)
	change(!r.system.rucio && !sameTime(want.EndOfLife, is.EndOfLife), keyEndOfLife, keyEndOfLife, textOrNil(want.EndOfLife))
	change(!r.system.rucio && isSafelyPast(want.CreatedAt) && !sameTime(want.CreatedAt, is.CreatedAt), keyCreated, keyCreated, want.CreatedAt)
	// Suspend a rule only after Rucio's daemon for new rules has created its locks, because a suspended rule
	// creates none.
	if r.system.rucio && want.State == ruleSuspended && !slices.Contains([]string{ruleSuspended, ruleInject, ruleWaiting}, is.State) {
		changes = append(changes, ruleChange{set: ruleUpdate{"state": "suspended", "cancel_requests": true}})
	}
	return append(changes, p.expiryChanges()...)
}

// metaJSON returns the metadata of a rule as JSON.
func (r *rule) metaJSON() json.RawMessage {
	if json.Valid([]byte(r.Meta)) {
		return json.RawMessage(r.Meta)
	}
	text, _ := json.Marshal(textOrNil(r.Meta)) // does not fail
	return text
}

// expiryChanges returns the requests that give the target's rule the child rule, lifetime and "locked" flag of the
// source's. Their order keeps the rule from being deleted halfway. A rule past its expiry time survives only while
// it is locked or waits for a child rule (its replacement after a move). So the child is linked first, and the
// lifetime and the flag change together in one request.
func (p rulePair) expiryChanges() (changes []ruleChange) {
	end, isEnd := stringOrEmpty(p.want.ExpiresAt), stringOrEmpty(p.is.ExpiresAt)
	child := func(id any) {
		changes = append(changes, ruleChange{names: []string{"child"}, set: ruleUpdate{"child_rule_id": id}, needed: true})
	}
	switch {
	case p.want.ChildID != nil && !p.cannotWait():
		if stringOrEmpty(p.is.ChildID) != p.child.ID {
			child(p.child.ID)
		}
	case p.is.ChildID != nil:
		child(nil)
		// Unlinking a rule from its child rule also clears the rule's expiry time at the target.
		isEnd = ""
	}
	if p.cannotWait() && hasEnded(end) && !p.want.Locked {
		end = ""
	}
	last := ruleChange{set: ruleUpdate{}}
	if !sameTime(end, isEnd) {
		last.names, last.set["lifetime"] = append(last.names, "end"), secondsUntil(end)
	}
	if p.want.Locked != p.is.Locked {
		last.names, last.set["locked"] = append(last.names, "locked"), p.want.Locked
	}
	if len(last.set) > 0 {
		changes = append(changes, last)
	}
	return changes
}

// updateRules makes the options of the target's rules equal to the source's. For new rules, it sets the options
// that bulk creation does not accept.
func (r *ruleCopier) updateRules(ctx context.Context, wanted []*rule, there, here ruleSet) error {
	g, updating := errgroup.WithContext(ctx)
	g.SetLimit(r.cfg.Clients)
	for _, want := range wanted {
		p := pairOf(want, there, here)
		// Rucio might delete the replicas that this rule locks at the source but not at the target, so record them.
		// A run that only compares skips this for a rule that the target lacks: it has already reported that rule.
		if r.guard != nil && !r.origin.database && (p.is != nil || r.copies) {
			g.Go(func() error { return r.guard.noteUnlocked(updating, p) })
		}
		if p.is == nil {
			continue
		}
		r.noteRule(p)
		if changes := r.changesOf(p); r.copies && len(changes) > 0 {
			g.Go(func() error { return r.updateRule(updating, p, changes) })
		}
	}
	return g.Wait()
}

func (r *ruleCopier) updateRule(ctx context.Context, p rulePair, changes []ruleChange) error {
	if p.is.Locked && !p.want.Locked {
		if err := r.suspendExpiry(ctx, p.want.key().did); err != nil {
			return err
		}
	}
	for _, c := range changes {
		switch err := r.setOptions(ctx, p.is.ID, c.set); {
		case errors.Is(err, client.ErrNotFound): // the rule has expired at the target in the meantime
			return nil
		case isItemRefused(err):
			if r.reportRefusal(kindRule, p.want.key().String(), err); c.needed {
				return nil
			}
		case err != nil:
			return err
		}
	}
	return nil
}

// noteRule adds to the migration report each way in which the target's rule cannot be made equal to the source's.
func (r *ruleCopier) noteRule(p rulePair) {
	want, is := p.want, p.is
	for reason, applies := range map[string]bool{
		"the rule that it waits for is satisfied or missing at the target: it does not end by itself": p.cannotWait(),
		"it no longer belongs to its subscription":                                                    want.Subscription != "" && is.Subscription == "",
		"stuck at the source; the target tries again":                                                 want.State == ruleStuck && is.State != want.State,
		"it waits for copies at the source, but has another state at the target":                      want.State == ruleReplicating && is.State != want.State,
		"it waits for approval at the source, but not at the target":                                  want.State == ruleWaiting && is.State != want.State,
		"ignore_availability differs, because RSEs are closed or no request changes it":               want.IgnoreAvailability != is.IgnoreAvailability,
		"Rucio's API does not set eol_at":                                                             r.system.rucio && !sameTime(want.EndOfLife, is.EndOfLife),
	} {
		if applies {
			r.noteInexact(kindRule, want.key().String(), reason)
		}
	}
}
