package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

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
