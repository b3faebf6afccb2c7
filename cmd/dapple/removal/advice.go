package removal

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
)

// May reports whether the account has a permission, so that a message advises only commands that its reader may run. It
// returns false if the nodes do not tell.
func (h Host) May(ctx context.Context, action string, objects ...string) bool {
	me, err := h.API.Whoami(ctx)
	if err != nil {
		return false
	}

	permission, err := h.API.May(ctx, me.Account, action, objects...)
	return err == nil && permission.Allowed
}

// AdviseUnlock returns a sentence that says how a rule is unlocked.
func (h Host) AdviseUnlock(ctx context.Context, rule *client.Rule) string {
	rses, _ := client.Collect(h.API.ListRSEs(ctx, rule.RSEExpression)) // without them, the advice is left to an administrator
	if len(rses) > 0 && h.May(ctx, "manage_rule", rule.Account, rses[0].RSE) {
		return "To unlock it: dapple rule update " + rule.ID + " --no-locked"
	}
	return "An administrator can unlock the rule " + rule.ID
}

// untilEmptied says for how long the trashes of some RSEs keep last copies.
func (h Host) untilEmptied(ctx context.Context, rses []string) string {
	for _, rse := range rses {
		if !h.May(ctx, "delete_replicas", rse) {
			return "until an administrator empties the trash"
		}
	}
	return "until you run dapple trash empty"
}
