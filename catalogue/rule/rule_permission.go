package rule

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// checkedModel returns a template for new rules and the chooser of their RSEs, like uncheckedModel. Since feature level 10,
// it also checks that the issuer may add such a rule for the account numbered holder.
func (s *settler) checkedModel(holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {
	if err := authorizeHolder(s.tx, s.at, holder, o.Locked); err != nil {
		return nil, nil, err
	}
	return s.uncheckedModel(holder, o)
}

// successorModel is like checkedModel, for a rule that replaces old. It skips the permission check if the new rule has
// the same account and does not add the flag Locked.
func (s *settler) successorModel(old *Rule, holder uint32, o *command.RuleOptions) (*Rule, *chooser, error) {
	if holder == old.Account && (old.Locked || !o.Locked) {
		return s.uncheckedModel(holder, o)
	}
	return s.checkedModel(holder, o)
}

// authorizeHolder refuses an issuer that may not add a rule for an account, since feature level 10.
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

// authorizeGift checks that the issuer may give a rule to another account, whose quota the rule then uses. The issuer
// must be an administrator of the rule (see account.IsEntrusted), or be allowed to add such a rule for that account.
func (r *Rule) authorizeGift(v kv.View, at kv.Stamp, holder *account.Account, locked bool) error {
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks {
		return err
	}
	if entrusted, err := account.IsEntrusted(v, at.Issuer, account.ActionManageRule, r, holder.Name); err != nil || entrusted {
		return err
	}
	return authorizeHolder(v, at, holder.ID, locked)
}
