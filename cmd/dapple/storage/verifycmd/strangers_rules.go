package verifycmd

import (
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// rulesOf returns the rules of a listed file that match.
func rulesOf(file *client.Replicas, matches func(client.KeepingRule) bool) (rules []client.KeepingRule) {
	for _, rule := range file.Keepers.Rules {
		if matches(rule) {
			rules = append(rules, rule)
		}
	}
	return rules
}

// ignoreStrangers reports whether there are rules, and all of them are strangers'. It then notes them for the summary.
// Any account can add a rule for any file, and such a rule must not change the verdict about the owner's copies.
// The owner of the verified DID is no stranger, even to the files of other accounts.
func (r *run) ignoreStrangers(rules []client.KeepingRule) bool {
	if len(rules) == 0 || slices.ContainsFunc(rules, func(rule client.KeepingRule) bool { return rule.Trusted || rule.Account == r.owner }) {
		return false
	}
	for _, rule := range rules {
		r.ignoredRules[rule.ID] = true
	}
	return true
}

// separateStrangersRequests adds to r.claims the copies of a file that are not made yet, and that only strangers' rules
// want. It adds none if the file has no other copy.
func (r *run) separateStrangersRequests(file *client.Replicas) {
	var pending []string
	hasCopy := false
	for rse, state := range file.States {
		hasCopy = hasCopy || state == "AVAILABLE" && file.Verdicts[rse] != client.VerdictUnvouched
		if state == "COPYING" || state == "UNAVAILABLE" {
			pending = append(pending, rse)
		}
	}
	if !hasCopy && r.expression == "" {
		return
	}
	for _, rse := range pending {
		if r.ignoreStrangers(rulesOf(file, func(rule client.KeepingRule) bool { return slices.Contains(rule.RSEs, rse) })) {
			r.claims.Store(copyAt{client.DIDName{Scope: file.Scope, Name: file.Name}, rse}, true)
		}
	}
}
