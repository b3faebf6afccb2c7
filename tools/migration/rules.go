package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	kindRule = "rule"

	ruleOK          = "OK"
	ruleReplicating = "REPLICATING"
	ruleInject      = "INJECT"
	ruleWaiting     = "WAITING_APPROVAL"
	ruleSuspended   = "SUSPENDED"
	ruleStuck       = "STUCK"

	// maxRulesPerRequest is the maximum number of rules created with one request.
	maxRulesPerRequest = 500
)

// ruleCopier compares and copies rules.
type ruleCopier struct {
	*run
	// repairing holds the ids of the target's rules that are unsatisfied only because the target is replacing bad
	// or unavailable replicas.
	repairing syncMap[string, bool]
}

// rule is a client.Rule with the further fields that a migration copies.
type rule struct {
	client.Rule
	Priority     uint32 `json:"priority"`
	Meta         string `json:"meta"`
	EndOfLife    string `json:"eol_at"`
	Subscription string `json:"subscription_id"`
	// IgnoresQuota is set for a rule that may exceed its account's quota, because an approver has accepted it.
	IgnoresQuota bool `json:"ignore_account_limit"`
}

// ruleKey matches a rule of the migration's source with its copy at the target, which has a different id. A server
// has at most one rule per key.
type ruleKey struct {
	did                 client.DIDName
	account, expression string
	copies              int
}

func keyOf(rule *client.Rule) ruleKey {
	return ruleKey{client.DIDName{Scope: rule.Scope, Name: rule.Name}, rule.Account, rule.RSEExpression, rule.Copies}
}

func (r *rule) key() ruleKey { return keyOf(&r.Rule) }

func (k ruleKey) String() string {
	return fmt.Sprintf("%s for %d copies of %s:%s at %s", k.account, k.copies, k.did.Scope, k.did.Name, k.expression)
}

// isExpired reports whether a rule is due for removal. Rucio lists such a rule until its cleaner daemon has run.
func isExpired(rule *client.Rule) bool {
	return hasEnded(stringOrEmpty(rule.ExpiresAt)) && !rule.Locked && rule.ChildID == nil
}

// ruleSet holds one server's rules on the DIDs of a scope.
type ruleSet struct {
	all   []*rule
	byKey map[ruleKey]*rule
	byID  map[string]*rule
}

func (r *run) readRules(ctx context.Context, api *client.Client, scope string) (ruleSet, error) {
	set := ruleSet{byKey: map[ruleKey]*rule{}, byID: map[string]*rule{}}
	for one, err := range client.Lines[rule](ctx, api, []string{"rules"}, url.Values{"scope": {scope}}, nil) {
		if api != r.source && isUnknown(err) { // the target lacks the scope
			break
		}
		if err != nil {
			return set, err
		}
		set.all, set.byID[one.ID] = append(set.all, &one), &one
		if set.byKey[one.key()] == nil || !isExpired(&one.Rule) {
			set.byKey[one.key()] = &one
		}
	}
	return set, nil
}

// whyRuleLeftOut returns why a rule of the source is not copied, or "".
func (r *ruleCopier) whyRuleLeftOut(one *rule) string {
	switch {
	case isExpired(&one.Rule):
		return "its lifetime has ended, and the source is about to remove it"
	case r.ended.has(one.key().did):
		return whyEnded
	}
	return ""
}

// findEndedRules queues the removal of rules that are gone or expired at the source. They are removed before their replicas.
func (r *ruleCopier) findEndedRules(ctx context.Context, scope string) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (ruleSet, error) { return r.readRules(ctx, api, scope) })
	if err != nil {
		return err
	}
	for _, is := range here.all {
		if want := there.byKey[is.key()]; want != nil && r.whyRuleLeftOut(want) == "" {
			continue
		}
		if pin, err := r.guard.keepsPin(ctx, is); err != nil {
			return err
		} else if pin {
			continue
		}
		one := removal{
			kind: kindRule, item: is.key().String(), did: is.key().did, rule: is.ID,
			do:   func(ctx context.Context) error { return r.endRule(ctx, &is.Rule) },
			keep: func(ctx context.Context) error { return r.keepRule(ctx, is) },
		}
		if !isExpired(&is.Rule) {
			r.queueRemoval(rankRule, one)
		} else if r.guard != nil {
			// The migration's target is a Rucio server, whose cleaner daemon will remove this expired rule on its
			// next run. That may delete stored files that the source still uses. Queue the rule with the migration's
			// own removals, which are checked for such files.
			r.queueWithRemovals(rankRule, one)
		}
	}
	return nil
}

// keepRule clears the lifetimes of a rule and of its DID at the migration's target, a Rucio server, so that Rucio's
// daemons do not remove the rule.
func (r *ruleCopier) keepRule(ctx context.Context, is *rule) error {
	did := is.key().did
	here, err := r.readMetadata(ctx, r.target, []client.DIDName{did}, false)
	if err == nil && here.fixed[did.Name].text(keyExpired) != "" {
		err = r.target.SetLifetime(ctx, did, nil)
	}
	if err == nil && is.ExpiresAt != nil {
		err = r.setOptions(ctx, is.ID, ruleUpdate{"lifetime": nil})
	}
	return err
}

// compareRules adds the missing rules and updates those that differ. It runs after the replicas are copied, which
// the rules lock.
func (r *ruleCopier) compareRules(ctx context.Context, scope string) error {
	there, here, err := fromBoth(ctx, r.run, func(ctx context.Context, api *client.Client) (ruleSet, error) { return r.readRules(ctx, api, scope) })
	if err != nil {
		return err
	}
	missing := map[ruleOptions][]client.DIDName{}
	var wanted []*rule
	for _, want := range there.all {
		if why := r.whyRuleLeftOut(want); why != "" {
			r.countSkipped(kindRule, want.key().String(), why)
			continue
		}
		r.countCompared(kindRule, 1)
		wanted = append(wanted, want)
		// Add the rule only if the target has none with the same DID, account, RSE expression and number of copies.
		// Update an existing one even if it has expired, because Rucio would refuse a second one as a duplicate.
		add := here.byKey[want.key()] == nil
		if !add {
			if add, err = r.compareRule(ctx, pairOf(want, there, here)); err != nil {
				return targetError(err)
			}
		}
		if add {
			missing[optionsOf(want)] = append(missing[optionsOf(want)], want.key().did)
		}
	}
	old := here
	err = r.addMissingRules(ctx, missing)
	if err == nil && r.copies && len(missing) > 0 {
		here, err = r.readRules(ctx, r.target, scope)
	}
	if err == nil && !r.system.rucio {
		if err := r.compareAllLocks(ctx, wanted, there, here, old); err != nil {
			return err
		}
		here, err = r.readSettledRules(ctx, scope)
	}
	if err != nil {
		return targetError(err)
	}
	return targetError(r.updateRules(ctx, wanted, there, here))
}

// ruleOptions holds the options that a rule is created with. One request creates many rules with equal options.
// updateRules sets the remaining options.
type ruleOptions struct {
	account, expression, grouping, weight, sources, activity, comment, notify string
	copies                                                                    int
	priority                                                                  uint32
	locked, purges, ignoresAvailability, ignoresQuota, waits                  bool
	// expires is the time at which the rule ends. begins is the time at which it starts to lock replicas, or
	// "" for now.
	expires, begins string
}

func optionsOf(want *rule) ruleOptions {
	n := ruleOptions{
		account: want.Account, expression: want.RSEExpression, grouping: want.Grouping, weight: stringOrEmpty(want.Weight), sources: stringOrEmpty(want.SourceExpression),
		activity: want.Activity, comment: stringOrEmpty(want.Comment), notify: notifyOf(want), copies: want.Copies, priority: want.Priority,
		locked: want.Locked, purges: want.PurgeReplicas, ignoresAvailability: want.IgnoreAvailability, waits: want.State == ruleWaiting,
		ignoresQuota: want.IgnoresQuota, expires: stringOrEmpty(want.ExpiresAt),
	}
	if want.State == ruleInject && !hasEnded(want.CreatedAt) {
		n.begins = want.CreatedAt
	}
	if want.ChildID != nil && n.expires != "" {
		n.expires = afterChild
	}
	return n
}

// afterChild is the provisional expiry time of a copied rule whose child rule, the rule that replaces it after a
// move, has not been created yet. A distant time is used instead of none, because servers protect a rule without a
// lifetime from deletion on a tape RSE, and refuse it on a staging area.
const afterChild = "2100-01-01T00:00:00"

func (n *ruleOptions) requestBody(dids []client.DIDName) map[string]any {
	body := map[string]any{
		"dids": dids, "account": n.account, "copies": n.copies, "rse_expression": n.expression, "priority": n.priority, "notify": n.notify,
		"locked": n.locked, "purge_replicas": n.purges, "ignore_availability": n.ignoresAvailability, "ask_approval": n.waits,
		"grouping": n.grouping, "weight": n.weight, "source_replica_expression": n.sources, "activity": n.activity, "comment": n.comment,
	}
	maps.DeleteFunc(body, func(_ string, value any) bool { text, is := value.(string); return is && text == "" })
	if n.expires != "" {
		body["lifetime"] = max(time.Until(parseTime(n.expires)), time.Second).Seconds()
	}
	if n.begins != "" {
		body["delay_injection"] = int64(max(time.Until(parseTime(n.begins)), time.Second).Seconds())
	}
	return body
}

// notifyOf returns the first letter of a rule's notification setting: YES, NO (the default), CLOSE or PROGRESS.
func notifyOf(rule *rule) string { return cmp.Or(rule.Notification, "NO")[:1] }

func stringOrEmpty(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func (r *ruleCopier) addMissingRules(ctx context.Context, missing map[ruleOptions][]client.DIDName) error {
	var all []client.DIDName
	for _, dids := range missing {
		all = append(all, dids...)
	}
	known, err := r.existingDIDs(ctx, all)
	if err != nil {
		return err
	}
	for options, dids := range missing {
		dids = slices.DeleteFunc(dids, func(did client.DIDName) bool {
			if known[did] {
				r.reportDifference(Difference{Kind: kindRule, Item: options.key(did), Change: Add})
			} else {
				r.leaveOut(kindRule, options.key(did), "its DID is not at the target, or has no replica")
			}
			return !known[did]
		})
		for some := range slices.Chunk(dids, maxRulesPerRequest) {
			if !r.copies {
				break
			}
			if err := r.whileActive(ctx, options.account, func() error { return r.addRules(ctx, options, some) }); err != nil {
				return err
			}
		}
	}
	return nil
}

func (n *ruleOptions) key(did client.DIDName) string {
	return ruleKey{did, n.account, n.expression, n.copies}.String()
}

// addRules creates one rule for each DID at the target. A Dapple target imports the rule without checks, and
// compareLocks starts it later. Rucio has no such import, and refuses a rule if its RSE has been closed for writing
// or its account's quota has been lowered since the rule was made. addRules then retries with ignore_availability,
// or with ask_approval, which needs no quota. updateRules later approves such a rule.
func (r *ruleCopier) addRules(ctx context.Context, options ruleOptions, dids []client.DIDName) error {
	return sendBisecting(dids, func(some []client.DIDName) error {
		add := func(n ruleOptions) error {
			body := n.requestBody(some)
			if !r.system.rucio {
				body["imported"], body["ignore_account_limit"] = true, n.ignoresQuota
			}
			return r.target.Call(ctx, http.MethodPost, []string{"rules"}, body, nil)
		}
		err := add(options)
		if !r.system.rucio || !hasClass(err, "InsufficientAccountLimit") && (len(some) > 1 || !isItemRefused(err)) {
			return err
		}
		for _, way := range []struct{ waits, ignores bool }{{true, false}, {false, true}, {true, true}} {
			other := options
			other.waits, other.ignoresAvailability = options.waits || way.waits, options.ignoresAvailability || way.ignores
			if failure := add(other); !isItemRefused(failure) {
				return failure
			}
		}
		return err
	}, func(did client.DIDName, err error) { r.reportRefusedAdd(kindRule, options.key(did), err) })
}

// endRule ends a rule of the target at once, even if it is locked or has a child rule.
func (r *run) endRule(ctx context.Context, is *client.Rule) error {
	err := r.suspendExpiry(ctx, keyOf(is).did)
	if err == nil && is.ChildID != nil {
		if err = r.setOptions(ctx, is.ID, ruleUpdate{"child_rule_id": nil}); hasClass(err, "InputValidationError") {
			err = nil // the rule's link to its child rule was already removed, which is the goal
		}
	}
	first := ruleUpdate{"locked": false}
	// Ending the rule must not delete its replicas at once (purge_replicas) if the migration's source still keeps
	// them unlocked, as a cache. If the source is read through Rucio's API, which does not show whether it keeps
	// them, assume that it does.
	if r.guard.keepsCache(is.ID) || r.origin.isRucioAPI() {
		first["purge_replicas"] = false
	}
	if err == nil {
		err = r.setOptions(ctx, is.ID, first)
	}
	if err == nil {
		err = r.setOptions(ctx, is.ID, ruleUpdate{"lifetime": -1})
	}
	// Rucio refuses to update a rule whose RSE expression is no longer valid. It can only delete the rule, which
	// takes up to an hour.
	if hasClass(err, "InvalidRSEExpression") {
		err = r.target.DeleteRule(ctx, is.ID, false)
	}
	if errors.Is(err, client.ErrNotFound) {
		return nil // the target has already removed the rule
	}
	return err
}
