package account

import (
	"cmp"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Import creates the account in an import document, or updates the fields that the document sets. It may return a
// refusal after it has written, so the caller must then roll back.
func Import(tx changes.Tx, at kv.Stamp, c *command.UpdateAccount) error {
	a, found, err := Find(tx, c.Name)
	if err != nil {
		return err
	}
	if !found {
		add := &command.AddAccount{Name: c.Name, Type: cmp.Or(c.GetType(), TypeUser.String()), Email: c.GetEmail()}
		if _, err = Add(tx, at, add); err == nil {
			a, err = Get(tx, c.Name)
		}
		if err != nil {
			return err
		}
	}
	if a.Status == StatusDeleted && c.Status == nil {
		return command.Errorf(command.CodeAccountNotFound,
			"Account '%s' is deleted, and its name stays taken: leave it out, or give it the status ACTIVE first", c.Name)
	}
	if a.alreadyHas(c) {
		return nil
	}
	_, err = Update(tx, at, c)
	return err
}

// alreadyHas reports whether the account already has the email, type and status that the update c would set.
func (a *Account) alreadyHas(c *command.UpdateAccount) bool {
	return (c.Email == nil || *c.Email == a.Email) && (c.Type == nil || *c.Type == a.Type.String()) &&
		(c.Status == nil || *c.Status == a.Status.String())
}

// ImportIdentity grants an account to an identity in an import document. An existing grant is left unchanged.
func ImportIdentity(tx changes.Tx, at kv.Stamp, c *command.AddIdentity) error {
	t, err := ParseIdentityType(c.Type)
	if err != nil {
		return err
	}
	if granted, err := IdentityHasAccount(tx, t, c.Identity, c.Account); err != nil || granted {
		return err
	}
	_, err = addIdentity(tx, at, c, true)
	return err
}
