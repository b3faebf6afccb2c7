package subscription

import (
	"cmp"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// authorize checks that the requesting account may add or change this subscription. Unless the account administers
// subscriptions (see account.IsEntrusted), it must own the subscription, and be allowed to add the rules that the
// subscription creates. Below feature level 10, authorize checks nothing.
func (s *Subscription) authorize(v kv.View, at kv.Stamp, action account.Action) error {
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks {
		return err
	}
	if entrusted, err := account.IsEntrusted(v, at.Issuer, action, nil); err != nil || entrusted {
		return err
	}
	owner, err := kv.AccountName(v, s.Account)
	if err != nil {
		return err
	}
	if owner != at.Issuer {
		return account.RefuseUnentrusted(v, action, "Account %s can not change the subscriptions of %s. ", at.Issuer, owner)
	}
	for _, wanted := range s.Wanted {
		var o command.RuleOptions
		if err := proto.Unmarshal(wanted, &o); err != nil {
			return err
		}
		needed := account.ActionAddRule
		if o.Locked {
			needed = account.ActionAddLockedRule
		}
		if err := account.Authorize(v, at.Issuer, needed, cmp.Or(o.Account, owner)); err != nil {
			return err
		}
	}
	return nil
}
