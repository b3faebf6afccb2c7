package rule

import (
	"iter"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// EndedWithDID returns, for a collection that was deleted and then restored, the rules that its last deletion
// ended. It finds only those that are still in the rule history or are still releasing their locks.
func EndedWithDID(v kv.View, scope, name string) iter.Seq2[*Rule, error] {
	return kv.Rows(func(yield func(*Rule) bool) error {
		ref, d, err := did.Find(v, scope, name)
		if err != nil {
			return err
		}
		rules, err := kv.Collect(OfDID(v, ref))
		if err != nil {
			return err
		}
		for past, err := range History(v, ref) {
			if err != nil {
				return err
			}
			rules = append(rules, past.Rule)
		}
		// Collect the rules' creation times. A rule that ended exactly when another was created was replaced by
		// that rule, not ended by the collection's deletion, so it is left out.
		replacements := map[int64]bool{}
		for _, r := range rules {
			replacements[r.Created] = true
		}
		rules = slices.DeleteFunc(rules, func(r *Rule) bool { return !r.isCutShort() || r.Created < d.Created || replacements[r.Updated] })
		last := int64(0)
		for _, r := range rules {
			last = max(last, r.Updated)
		}
		for _, r := range rules {
			// Clear the link to the child rule (the successor that r was waiting for), because that rule has ended
			// too.
			r.Child = 0
			if r.Updated == last && !yield(r) {
				break
			}
		}
		return nil
	})
}

// isCutShort reports whether a rule has ended before its expiry time. It is false for a rule that was denied
// approval, and for a rule on a container that was replaced by one rule per dataset.
func (r *Rule) isCutShort() bool {
	return r.Ending && (r.Expires == 0 || r.Expires > r.Updated) && r.State != command.RuleWaitingApproval && !r.SplitContainer
}
