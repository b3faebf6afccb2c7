package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
)

// AttributeMoverAccounts is the attribute of an RSE that lists the accounts of its movers, separated by commas.
const AttributeMoverAccounts = rseattr.MoverAccounts

// MayMove reports whether an account may act as a mover, which copies and deletes files, at all RSEs that the
// parameter at names. It may if it can operate the cluster or, since feature level 10, has the permission
// ActionMove there. A nil value stands for every RSE. Commands that name RSEs call rse.AuthorizeMover instead,
// which returns an error for a denial.
func MayMove(v kv.View, account string, at Object) (bool, error) {
	if operates, err := May(v, account, ActionOperate, nil, ""); err != nil || operates || at == nil {
		return operates, err
	}
	return May(v, account, ActionMove, at, "")
}

// isMoverWork reports whether the permission to act as a mover at an RSE (ActionMove) also allows this action
// there. A mover reports free space, finds and removes stored files that the catalogue does not know, and makes a
// replica available again after it has verified it.
func (a *action) isMoverWork() bool {
	return a == ActionUpdateReplicas || a == ActionSetRSEUsage || a == ActionQuarantine || a == ActionReleaseQuarantined
}
