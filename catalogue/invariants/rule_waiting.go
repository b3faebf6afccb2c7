package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkWaitingRule checks that the index of rules that wait for approval refers to such a rule of the account.
func (c *invariants) checkWaitingRule(key, value []byte) {
	holder, rest := mustGet2(kv.ParseID(key))
	number, _ := mustGet2(kv.ParseNumber(rest))
	requireCanonical(value, nil)
	r := c.mustRule(number)
	require(r.Account == holder && r.State == command.RuleWaitingApproval, "rule %d does not wait for approval for account %d", number, holder)
}
