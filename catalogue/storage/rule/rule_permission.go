package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkedModel validates rule options. It returns a template for new rules, without a DID or id, and the chooser
// that picks their RSEs. Since feature level 10, it also checks that the requesting account may add such a rule
// for holder, the number of the account that will own it.
func (s *settler) checkedModel(holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {
	if err := authorizeHolder(s.tx, s.at, holder, o.Locked); err != nil {
		return nil, nil, err
	}
	return s.uncheckedModel(holder, o)
}

// successorModel returns the template and the RSE chooser for a rule that replaces old. If the owner (holder)
// changes, or if only the new rule has the Locked flag, it also checks that the requesting account may add such a
// rule. Otherwise it skips that permission check.
func (s *settler) successorModel(old *Rule, holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {
	if holder == old.Account && (old.Locked || !o.Locked) {
		return s.uncheckedModel(holder, o)
	}
	return s.checkedModel(holder, o)
}

// authorizeHolder returns an error if the requesting account may not add a rule that the account holder will own.
// Below feature level 10 it checks nothing.
func authorizeHolder(v kv.View, at kv.Stamp, holder uint32, locked bool) error {
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks || at.Issuer == "" {
		return err
	}
	name, err := kv.AccountName(v, holder)
	if err != nil {
		return err
	}
	action := account.ActionAddRule
	if locked {
		action = account.ActionAddLockedRule
	}
	return account.Authorize(v, at.Issuer, action, name)
}

// authorizeLockedMove refuses an application the move of a locked rule, unless it may unlock the rule, because a move
// ends it. Other accounts have their permission to move rules from a policy or a setting, which covers locked rules.
func (r *Rule) authorizeLockedMove(v kv.View, at kv.Stamp) error {
	if checks, err := kv.Reached(v, kv.Level12); err != nil || !checks {
		return err
	}
	places, err := r.Places(v)
	if err != nil || len(places) == 0 || !places[0].Lists(account.AttributeApplicationAccounts, at.Issuer) {
		return err
	}
	return r.authorize(v, at, account.ActionManageRule)
}

// authorizeGift checks that the requesting account may give a rule to another account, whose quota the rule then
// uses. It must be an admin, have been granted the right to manage the rule by an admin, or be allowed to add such a
// rule for the other account.
func (r *Rule) authorizeGift(v kv.View, at kv.Stamp, holder *account.Account, locked bool) error {
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks {
		return err
	}
	if entrusted, err := account.IsEntrusted(v, at.Issuer, account.ActionManageRule, r, holder.Name); err != nil || entrusted {
		return err
	}
	return authorizeHolder(v, at, holder.ID, locked)
}
