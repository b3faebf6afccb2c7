package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// AttributeApplicationAccounts is the attribute of an RSE that lists, separated by commas, the accounts that manage
// their own replicas and rules there. It has an effect since feature level 12.
const AttributeApplicationAccounts = rseattr.ApplicationAccounts

// orApplications returns a permission that, since feature level 12, also allows the applications of an RSE that meet
// a condition.
func (p *permission) orApplications(condition string) *permission {
	return permissionSince(kv.Level12, p.text+" or "+condition+" and listed:"+AttributeApplicationAccounts, p)
}

// ChecksOwnerPerFile reports whether the action is about an RSE, but accepts the condition "owner" since feature
// level 12. That condition holds only if the target of the check implements Files.
func (a *action) ChecksOwnerPerFile() bool {
	return a == ActionDeleteReplicas || a == ActionDeclareBad
}
