package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// waitingRule checks that the index of rules that wait for approval refers to such a rule of the account.
func (c *invariants) waitingRule(key, value []byte) {
	holder, rest := get2(kv.ParseID(key))
	number, _ := get2(kv.ParseNumber(rest))
	same(value, nil)
	r := c.mustRule(number)
	require(r.Account == holder && r.State == command.RuleWaitingApproval, "rule %d does not wait for approval for account %d", number, holder)
}
