package removal

import (
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/shell"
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
		return "To unlock it: " + shell.Command("dapple rule update %s --no-locked", rule.ID)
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

// adviseInstead says how an account that may not delete the plan's files by their names gets rid of them.
func (p *Plan) adviseInstead(account string) string {
	switch {
	case slices.Contains(p.applications, account):
		return p.adviseApplication()
	case len(p.originals) > 0, len(p.rules) > 0: // these files outlast their datasets
		return "Ask an administrator to delete the file"
	}

	advice := "The owner of a file can instead delete it with a dataset: put it into a new one with dapple did add NEW FILE; "
	if len(p.members) > 0 {
		advice += "take it out of the others with dapple did detach DATASET FILE; "
	}
	return advice + "and run dapple did delete NEW"
}

// adviseApplication says how an application removes the plan's files, and no others. So it must not end a dataset's rule.
func (p *Plan) adviseApplication() string {
	advice := "An application can instead remove a file in steps: "
	if len(p.members) > 0 {
		advice += "take it out of its datasets with dapple did detach DATASET FILE; "
	}
	if len(p.rules) > 0 {
		advice += "end the file's own rules, as in " + shell.Command("dapple rule update %s --lifetime 1s", p.rules[0].ID) + "; "
	}
	return advice + "unregister it at every RSE with dapple replica delete RSE FILE; and delete the stored files"
}

// adviseOnPermanent says who can delete the files that a permanent replica holds, and how.
func (h Host) adviseOnPermanent(ctx context.Context) string {
	if h.May(ctx, "set_tombstone") {
		return "to delete such a file, run dapple did delete FILE"
	}
	return "an administrator can delete such a file"
}
