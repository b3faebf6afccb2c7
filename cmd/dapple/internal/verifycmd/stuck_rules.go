package verifycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
)

// A rule that lacks quota or an RSE requests no copy, so no replica shows that a copy is missing.

// stuckRules holds the rules that make no progress. A rule of any collection above a file may be among them.
type stuckRules struct {
	byDID    map[client.DIDName][]client.Rule
	ancestry *locations.Ancestry
	selected map[string]map[string]bool // the names of the RSEs, by expression
}

// findStuckRules returns the stuck and suspended rules. It finds none for a run with --rses, which sees only some copies.
func (r *run) findStuckRules(ctx context.Context) (*stuckRules, error) {
	stuck := &stuckRules{map[client.DIDName][]client.Rule{}, locations.NewAncestry(r.api), map[string]map[string]bool{}}
	if r.expression != "" {
		return stuck, nil
	}
	for _, state := range [...]string{"STUCK", "SUSPENDED"} {
		for rule, err := range r.api.ListRules(ctx, map[string]string{"state": state}) {
			if err != nil {
				return nil, err
			}
			did := client.DIDName{Scope: rule.Scope, Name: rule.Name}
			stuck.byDID[did] = append(stuck.byDID[did], rule)
		}
	}
	return stuck, nil
}

// reportUnrequested adds a finding for each stuck rule that wants more replicas of a file than it has.
func (r *run) reportUnrequested(ctx context.Context, stuck *stuckRules, file *client.Replicas) error {
	if len(stuck.byDID) == 0 {
		return nil
	}
	name := client.DIDName{Scope: file.Scope, Name: file.Name}
	above, err := stuck.ancestry.SelfAndAbove(ctx, name)
	if err != nil && !errors.Is(err, client.ErrNotFound) { // the file may have been deleted during the run
		return err
	}
	for _, did := range above {
		for _, rule := range stuck.byDID[did] {
			copies, err := r.countReplicas(ctx, stuck, rule.RSEExpression, file)
			if err != nil {
				return err
			}
			if copies < rule.Copies {
				why := *cmp.Or(rule.Error, new("see dapple rule show"))
				r.addFinding(name, "", notCopied, fmt.Sprintf("the rule %s is %s: %s", rule.ID, strings.ToLower(rule.State), why))
			}
		}
	}
	return nil
}

// countReplicas counts the replicas of a file at the RSEs of an expression, in any state, except unvouched ones.
func (r *run) countReplicas(ctx context.Context, stuck *stuckRules, expression string, file *client.Replicas) (n int, _ error) {
	if stuck.selected[expression] == nil {
		rses, err := client.Collect(r.api.ListRSEs(ctx, expression))
		if err != nil && !errors.Is(err, client.ErrNoRSE) {
			return 0, err
		}
		stuck.selected[expression] = map[string]bool{}
		for i := range rses {
			stuck.selected[expression][rses[i].RSE] = true
		}
	}
	for rse := range file.States {
		if stuck.selected[expression][rse] && file.Verdicts[rse] != client.VerdictUnvouched {
			n++
		}
	}
	return n, nil
}
