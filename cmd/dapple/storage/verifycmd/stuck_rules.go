package verifycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// A rule that lacks quota or an RSE requests no copy, so no replica shows that a copy is missing.

// stuckRules holds the rules that make no progress, by SCOPE:NAME. A rule of any collection above a file may be among them.
type stuckRules map[string][]client.Rule

// findStuckRules returns the stuck and suspended rules. It finds none for a run with --rses, which sees only some copies.
func (r *run) findStuckRules(ctx context.Context) (stuckRules, error) {
	stuck := stuckRules{}
	if r.expression != "" {
		return stuck, nil
	}
	for _, state := range [...]string{"STUCK", "SUSPENDED"} {
		for rule, err := range r.api.ListRules(ctx, map[string]string{"state": state}) {
			if err != nil {
				return nil, err
			}
			did := rule.Scope + ":" + rule.Name
			stuck[did] = append(stuck[did], rule)
		}
	}
	return stuck, nil
}

// reportUnrequested adds a finding for each stuck rule that wants more replicas of a file than it has. The file must
// have been listed with its parents.
func (r *run) reportUnrequested(ctx context.Context, stuck stuckRules, file *client.Replicas) error {
	for _, did := range append(file.Parents, file.Scope+":"+file.Name) {
		for i := range stuck[did] {
			if err := r.reportStuck(ctx, &stuck[did][i], file); err != nil {
				return err
			}
		}
	}
	return nil
}

// reportStuck adds a finding if a file has too few replicas for a stuck rule, unless that is a stranger's rule. It
// counts the replicas in any state, except those that only a stranger has registered or requested.
func (r *run) reportStuck(ctx context.Context, rule *client.Rule, file *client.Replicas) error {
	if r.ignoreStrangers(rulesOf(file, func(one client.KeepingRule) bool { return one.ID == rule.ID })) {
		return nil
	}
	selected, err := r.selectRSEs(ctx, rule.RSEExpression)
	if err != nil {
		return err
	}
	name, copies := client.DIDName{Scope: file.Scope, Name: file.Name}, 0
	for rse := range file.States {
		if _, claimed := r.claims.Load(copyAt{name, rse}); selected[rse] && !claimed {
			copies++
		}
	}
	if copies < rule.Copies {
		why := *cmp.Or(rule.Error, new("see dapple rule show"))
		r.addFinding(name, "", notCopied, fmt.Sprintf("the rule %s is %s: %s", rule.ID, strings.ToLower(rule.State), why))
	}
	return nil
}

// selectRSEs returns the names of the RSEs of an expression.
func (r *run) selectRSEs(ctx context.Context, expression string) (map[string]bool, error) {
	if r.selected[expression] == nil {
		rses, err := client.Collect(r.api.ListRSEs(ctx, expression))
		if err != nil && !errors.Is(err, client.ErrNoRSE) {
			return nil, err
		}
		r.selected[expression] = map[string]bool{}
		for i := range rses {
			r.selected[expression][rses[i].RSE] = true
		}
	}
	return r.selected[expression], nil
}
