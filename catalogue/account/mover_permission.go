package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// AttributeMoverAccounts is the attribute of an RSE that lists the accounts of its movers, separated by commas.
const AttributeMoverAccounts = "mover_accounts"

// MayMove reports whether an account may act as the mover at all RSEs of an object. It may if it can operate
// the cluster or, since feature level 10, has ActionMove there. A nil object stands for every RSE. Commands that name
// RSEs call rse.AuthorizeMover, which returns the refusal.
func MayMove(v kv.View, account string, at Object) (bool, error) {
	if operates, err := May(v, account, ActionOperate, nil, ""); err != nil || operates || at == nil {
		return operates, err
	}
	return May(v, account, ActionMove, at, "")
}

// isMoverWork reports whether ActionMove at an RSE implies this action there. A mover reports free space, finds
// and removes dark files, and makes a replica available again after it has verified it.
func (a *action) isMoverWork() bool {
	return a == ActionUpdateReplicas || a == ActionSetRSEUsage || a == ActionQuarantine || a == ActionReleaseQuarantined
}
