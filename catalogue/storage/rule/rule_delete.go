package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// deletionGrace is the time for which a rule remains after its deletion, in microseconds. As in Rucio, it lets the
// user undo the deletion.
const deletionGrace = 3600 * second

// Delete executes command.DeleteRule: it makes the rule expire within an hour. It returns
// CodeUnsupportedRuleOperation for a rule that is locked or has a child rule.
func Delete(tx changes.Tx, at kv.Stamp, c *command.DeleteRule) ([]byte, error) {
	found, err := authorizedRule(tx, at, c.Id, account.ActionDeleteRule)
	if err != nil {
		return nil, err
	}
	if err := found.checkDeletable(); err != nil {
		return nil, err
	}
	s, r, err := editRule(tx, at, found.Number)
	if err != nil {
		return nil, err
	}
	if c.PurgeReplicas != nil {
		r.PurgeReplicas = *c.PurgeReplicas
	}
	if end := at.Time + deletionGrace; r.Expires == 0 || r.Expires > end {
		r.Expires = end
	}
	return nil, s.finish()
}

// checkDeletable returns CodeUnsupportedRuleOperation if the rule is locked against deletion, or has a child rule,
// which must be satisfied before this one may be removed.
func (r *Rule) checkDeletable() error {
	if r.Locked {
		return command.Errorf(command.CodeUnsupportedRuleOperation, "The replication rule is locked and has to be unlocked before it can be deleted.")
	}
	if r.Child != 0 {
		return command.Errorf(command.CodeUnsupportedRuleOperation, "The replication rule has a child rule and thus cannot be deleted.")
	}
	return nil
}

// authorizedRule looks up a rule by its id. It returns an error unless the account that issued the command has the
// permission for action on that rule.
func authorizedRule(v kv.View, at kv.Stamp, id []byte, action account.Action) (*Rule, error) {
	r, err := findByCommandID(v, id)
	if err != nil {
		return nil, err
	}
	return r, r.authorize(v, at, action)
}

// authorize returns CodeAccessDenied unless the issuer may apply an action to the rule.
func (r *Rule) authorize(v kv.View, at kv.Stamp, action account.Action) error {
	holder, err := kv.AccountName(v, r.Account)
	if err != nil {
		return err
	}
	return account.AuthorizeOn(v, at.Issuer, action, r, holder)
}

// Places returns the RSEs that the rule's expression selects, for permissions that depend on the RSE. It implements
// account.Object.
func (r *Rule) Places(v kv.View) ([]account.Place, error) {
	rses, err := kv.NextID(v, kv.IDRSE)
	if err != nil {
		return nil, err
	}
	if err := kv.Spend(v, len(r.Expression)*int(rses)/rse.EvaluationSpeed); err != nil {
		return nil, err
	}
	selected, err := rse.ResolveExpression(v, r.Expression)
	if command.CodeOf(err) == command.CodeInvalidRSEExpression {
		return nil, nil // the expression no longer selects any RSE
	}
	if err != nil {
		return nil, err
	}
	return rse.Several(selected).Places(v)
}

// findByCommandID returns the rule with an id in the 16-byte form that commands carry. It returns CodeRuleNotFound
// if the rule does not exist or is being removed.
func findByCommandID(v kv.View, id []byte) (*Rule, error) {
	var known [16]byte
	copy(known[:], id)
	if len(id) == len(known) {
		r, found, err := FindID(v, known)
		if err != nil || found && !r.Ending {
			return r, err
		}
	}
	return nil, notFound((&Rule{ID: known}).IDString())
}
