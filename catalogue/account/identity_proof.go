package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// authorizeGrant refuses to add a login identity to an account if that could change how another user logs in. Below
// feature level 10, it checks nothing. An issuer (the requesting account) that does not administer identities may
// add an identity only to its own account. It must show the identity's password or certificate if the identity
// exists, or if the account becomes the identity's default account. present is the stored identity, or nil for a
// new one.
func authorizeGrant(v kv.View, issuer string, t IdentityType, present *Identity, c *command.AddIdentity) error {
	proved := c.Proved
	if t == IdentityUserpass {
		proved = present == nil || c.PasswordHash == present.PasswordHash
	}
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks || c.Account == issuer && (proved || present == nil && !c.Default) {
		return err
	}
	if entrusted, err := IsEntrusted(v, issuer, ActionAddIdentity, nil, c.Account); err != nil || entrusted {
		return err
	}
	switch {
	case c.Account != issuer:
		return RefuseUnentrusted(v, ActionAddIdentity, "Account %s can not add an identity to another account. ", issuer)
	case present == nil:
		return command.Errorf(command.CodeAccessDenied, "Account %s can not make itself the default of the identity '%.256s' without proving it: "+
			"add the identity without 'default', or ask an admin. ", issuer, c.Identity)
	default:
		return command.Errorf(command.CodeAccessDenied, "Account %s can not add the identity '%.256s', which another account has: "+
			"prove it with its password or certificate, or ask an admin. ", issuer, c.Identity)
	}
}

// CheckImportedLogins checks the user names that an import document lists without a password. Such a name may already belong to
// another account, which chose the password and could then log in to the imported account. CheckImportedLogins records that as
// a mistake, unless the document lists the name for both accounts. It checks nothing below feature level 10.
func CheckImportedLogins(v kv.View, identities []*command.AddIdentity, mistakes *command.Mistakes) error {
	if checks, err := kv.Reached(v, kv.Level10); err != nil || !checks {
		return err
	}
	type grant struct{ name, account string }
	listed, checked := map[grant]bool{}, map[string]bool{}
	var logins []*command.AddIdentity
	for _, i := range identities {
		if asciiUpper(i.Type) == IdentityUserpass.String() {
			logins = append(logins, i)
			listed[grant{i.Identity, i.Account}] = true
			checked[i.Identity] = checked[i.Identity] || i.PasswordHash != ""
		}
	}
	for _, i := range logins {
		if checked[i.Identity] {
			continue
		}
		if granted, err := IdentityHasAccount(v, IdentityUserpass, i.Identity, i.Account); err != nil {
			return err
		} else if granted {
			continue
		}
		checked[i.Identity] = true
		grants, err := Grants(v, IdentityUserpass, i.Identity)
		if err != nil {
			return err
		}
		for _, g := range grants {
			if listed[grant{i.Identity, g.Account}] {
				continue
			}
			if err := mistakes.Add(checkNotSelfChosen(v, i.Identity, g.Account), "accounts", i.Account, i.Identity); err != nil {
				return err
			}
		}
	}
	return nil
}

// isSelfChosenBy reports whether the issuer acts as an ordinary user, rather than as an administrator of identities,
// when it adds an identity to the account granted. It is always false below feature level 10.
func isSelfChosenBy(v kv.View, issuer, granted string) (bool, error) {
	if marks, err := kv.Reached(v, kv.Level10); err != nil || !marks {
		return false, err
	}
	entrusted, err := IsEntrusted(v, issuer, ActionAddIdentity, nil, granted)
	return !entrusted, err
}

func errSelfChosen(name string) error {
	return command.Errorf(command.CodeIdentityExists, "the user name '%.256s' and its password were chosen by an account, which could then log in "+
		"to this account: choose another user name, or give its password", name)
}

// mayBeSelfChosen reports whether the account named holder may have created one of its user names itself, password
// included. User names created below feature level 10 do not record their creator, so it also returns true if that
// account is unprivileged and may add identities to itself.
func mayBeSelfChosen(v kv.View, name, holder string) (bool, error) {
	if i, found, err := findIdentity(v, IdentityUserpass, name); err != nil || found && i.selfChosen {
		return err == nil, err
	}
	p, err := permissionFor(v, ActionAddIdentity)
	if err != nil {
		return false, err
	}
	// Evaluate the permission to add identities without checking the account's status. The usual check denies a
	// suspended account everything, but its user still knows the password.
	if allowedBy, err := p.findAlternative(&accessRequest{v: v, account: holder, objects: []string{holder}}); err != nil || allowedBy == nil {
		return false, err
	}
	return isSelfChosenBy(v, holder, holder)
}

// checkNotSelfChosen refuses to import a user name that the existing account holder may have created itself. That
// account would know the password, and could log in to the imported account.
func checkNotSelfChosen(v kv.View, name, holder string) error {
	if chosen, err := mayBeSelfChosen(v, name, holder); err != nil || !chosen {
		return err
	}
	return command.Errorf(command.CodeIdentityExists, "the user name '%.256s' exists for the account %s, which could then log in to this account: "+
		"choose another user name, give its password, or list it for %[2]s too", name, holder)
}
