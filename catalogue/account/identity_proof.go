package account

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// authorizeGrant refuses a grant that changes how another user logs in, since kv.Level10. An issuer that is not
// entrusted with identities may grant only its own account. It must prove the identity if that exists already,
// or if the grant is the default. present is nil for a new identity.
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
		return command.Errorf(command.CodeAccessDenied, "Account %s can not add an identity to another account. ", issuer)
	case present == nil:
		return command.Errorf(command.CodeAccessDenied, "Account %s can not make itself the default of the identity '%.256s' without proving it: "+
			"add the identity without 'default', or ask an admin. ", issuer, c.Identity)
	default:
		return command.Errorf(command.CodeAccessDenied, "Account %s can not add the identity '%.256s', which another account has: "+
			"prove it with its password or certificate, or ask an admin. ", issuer, c.Identity)
	}
}

// CheckImportedLogins checks the user names that an import document grants without a password. It records a
// mistake if an account for which the document does not list the name may have chosen the name and its
// password. That account could then log in to the imported account. It checks nothing below kv.Level10.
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

// isSelfChosenBy reports whether an identity that the issuer adds counts as self-chosen: the issuer is not
// entrusted with identities. It is always false below kv.Level10.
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

// mayBeSelfChosen reports whether the account holder may have chosen a user name itself. A name from before
// kv.Level10 has no mark, so it counts if holder is an ordinary account that may add identities to itself.
func mayBeSelfChosen(v kv.View, name, holder string) (bool, error) {
	if i, found, err := findIdentity(v, IdentityUserpass, name); err != nil || found && i.selfChosen {
		return err == nil, err
	}
	p, err := permissionFor(v, ActionAddIdentity)
	if err != nil {
		return false, err
	}
	// May would ignore a suspended account, which still knows the password.
	if allowedBy, err := p.findAlternative(&accessRequest{v: v, account: holder, objects: []string{holder}}); err != nil || allowedBy == nil {
		return false, err
	}
	return isSelfChosenBy(v, holder, holder)
}

// checkNotSelfChosen refuses a user name that its holder may have chosen.
func checkNotSelfChosen(v kv.View, name, holder string) error {
	if chosen, err := mayBeSelfChosen(v, name, holder); err != nil || !chosen {
		return err
	}
	return command.Errorf(command.CodeIdentityExists, "the user name '%.256s' exists for the account %s, which could then log in to this account: "+
		"choose another user name, give its password, or list it for %[2]s too", name, holder)
}
