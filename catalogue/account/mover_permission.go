package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// AttributeMoverAccounts is the attribute of an RSE that lists the accounts of its movers, separated by commas.
const AttributeMoverAccounts = "mover_accounts"

// MayMove reports whether an account may act as the mover at all RSEs of an object. It may if it can operate
// the cluster or, since kv.Level10, has ActionMove there. A nil object stands for every RSE. Commands that name
// RSEs call rse.AuthorizeMover, which returns the refusal.
func MayMove(v kv.View, account string, at Object) (bool, error) {
	if operates, err := May(v, account, ActionOperate, nil, ""); err != nil || operates || at == nil {
		return operates, err
	}
	return May(v, account, ActionMove, at, "")
}

// May is like AuthorizeOn, but returns false instead of a refusal.
func May(v kv.View, account string, action Action, object Object, objects ...string) (bool, error) {
	if account == Root || account == "" {
		return account == Root, nil
	}
	allowedBy, err := findAllowing(&accessRequest{v: v, account: account, objects: objects, object: object}, action)
	return allowedBy != nil, err
}

// isMoverWork reports whether ActionMove at an RSE implies this action there. A mover reports free space, finds
// and removes dark files, and makes a replica available again after it has verified it.
func (a *action) isMoverWork() bool {
	return a == ActionUpdateReplicas || a == ActionSetRSEUsage || a == ActionQuarantine || a == ActionReleaseQuarantined
}

// AuthorizeBackup returns CodeAccessDenied unless an account may read a backup. A backup has the signing keys, with
// which its reader can act as root. So ActionOperate is enough only for an account that can log in as root anyway.
func AuthorizeBackup(v kv.View, account string) error {
	if allowed, err := May(v, account, ActionBackUp, nil); err != nil || allowed {
		return err
	}
	if err := Authorize(v, account, ActionOperate, "back up the catalogue"); err != nil {
		return err
	}
	if allowed, err := May(v, account, ActionAddIdentity, nil, Root); err != nil || allowed {
		return err
	}
	return command.Errorf(command.CodeAccessDenied, "Account %s can not back up the catalogue: a backup has the keys that sign "+
		"root's tokens. Use root, or let root name the account in the setting %s%s. ", account, SettingPermission, ActionBackUp.name)
}
