package account

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Name returns the name by which the cluster's permission settings refer to the action.
func (a *action) Name() string { return a.name }

// IsEntrusted reports whether an account is an admin, or may perform an action because an administrator gave it an
// attribute or put it on a list. Conditions that any account can meet, such as "self", "owner" and "anyone", do not
// count. Commands call it before they let the issuer act for, or on, another account.
func IsEntrusted(v kv.View, account string, action Action, object Object, objects ...string) (bool, error) {
	if admin, err := IsAdmin(v, account); err != nil || admin {
		return admin, err
	}
	p, err := permissionFor(v, action)
	if err != nil {
		return false, err
	}
	chosen := &permission{}
	for _, one := range p.anyOf {
		if slices.ContainsFunc(one.allOf, func(c condition) bool {
			return c.conditionKind == conditionKinds["attribute"] || c.conditionKind == conditionKinds["listed"]
		}) {
			chosen.anyOf = append(chosen.anyOf, one)
		}
	}
	allowedBy, err := chosen.findAlternative(&accessRequest{v: v, account: account, objects: objects, object: object})
	return allowedBy != nil, err
}
