package verifycmd

import (
	"context"
	"errors"

	"github.com/dapple-catalogue/dapple/client"
)

// Any account can add a rule for any file. Such a rule must not change the verdict about the owner's copies.

// ruleFacts holds what a run has learned about rules, so that it need not ask again for each file.
type ruleFacts struct {
	caller   string
	selected map[string]map[string]bool // the names of the RSEs, by expression
	manages  map[[2]string]bool         // whether an account may change a scope or DID
	// wantedAt has the RSEs at which a copy is missing that not only strangers want. The run fails then, so it does
	// not ask who wants the other missing copies there.
	wantedAt map[string]bool
	ignored  map[string]bool // the IDs of strangers' rules
}

func newRuleFacts() ruleFacts {
	return ruleFacts{selected: map[string]map[string]bool{}, manages: map[[2]string]bool{}, wantedAt: map[string]bool{}, ignored: map[string]bool{}}
}

// isStrangers reports whether a rule for a file in a scope is a stranger's. That is any account except the caller,
// and those that may change the verified DID or that scope: their owners, and administrators.
func (r *run) isStrangers(ctx context.Context, rule *client.Rule, scope string) (bool, error) {
	if r.rules.caller == "" {
		me, err := r.api.Whoami(ctx)
		if err != nil {
			return false, err
		}
		r.rules.caller = me.Account
	}
	if rule.Account == r.rules.caller {
		return false, nil
	}
	for _, object := range [...]string{scope, r.did.Scope + ":" + r.did.Name} {
		if manages, err := r.mayChange(ctx, rule.Account, object); manages || err != nil {
			return false, err
		}
	}
	r.rules.ignored[rule.ID] = true
	return true, nil
}

// mayChange reports whether an account may set metadata in a scope or of a DID. It returns true if the node cannot tell.
func (r *run) mayChange(ctx context.Context, account, object string) (bool, error) {
	key := [2]string{account, object}
	if _, known := r.rules.manages[key]; !known {
		may, err := r.api.May(ctx, account, "set_metadata", object)
		if err != nil && !errors.Is(err, client.ErrNotFound) {
			return false, err
		}
		r.rules.manages[key] = may.Allowed || err != nil
	}
	return r.rules.manages[key], nil
}

// separateStrangersRequests adds to r.claims the copies of a file that are not made yet, and that only strangers' rules
// want. It adds none if the file has no other copy.
func (r *run) separateStrangersRequests(ctx context.Context, file *client.Replicas) error {
	var pending []string
	hasCopy := false
	for rse, state := range file.States {
		hasCopy = hasCopy || state == "AVAILABLE" && file.Verdicts[rse] != client.VerdictUnvouched
		if (state == "COPYING" || state == "UNAVAILABLE") && !r.rules.wantedAt[rse] {
			pending = append(pending, rse)
		}
	}
	if len(pending) == 0 || !hasCopy && r.expression == "" {
		return nil
	}
	name := client.DIDName{Scope: file.Scope, Name: file.Name}
	rules, err := client.Collect(r.api.RulesOfFile(ctx, name))
	if err != nil && !errors.Is(err, client.ErrNotFound) { // the file may have been deleted during the run
		return err
	}
	for _, rse := range pending {
		switch only, err := r.isWantedOnlyByStrangers(ctx, rules, file.Scope, rse); {
		case err != nil:
			return err
		case only:
			r.claims.Store(copyAt{name, rse}, true)
		case file.Verdicts[rse] != client.VerdictUnvouched:
			r.rules.wantedAt[rse] = true
		}
	}
	return nil
}

// isWantedOnlyByStrangers reports whether some of a file's rules may use an RSE, and all of those are strangers'.
func (r *run) isWantedOnlyByStrangers(ctx context.Context, rules []client.Rule, scope, rse string) (only bool, _ error) {
	for _, rule := range rules {
		selected, err := r.selectRSEs(ctx, rule.RSEExpression)
		if err != nil {
			return false, err
		}
		if !selected[rse] {
			continue
		}
		if only, err = r.isStrangers(ctx, &rule, scope); !only {
			return false, err
		}
	}
	return only, nil
}
