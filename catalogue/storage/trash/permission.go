package trash

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// Manages reports whether an account may list, restore and empty the whole trash of an RSE.
func Manages(v kv.View, issuer string, element *rse.RSE) (bool, error) {
	return account.May(v, issuer, account.ActionDeleteReplicas, element, element.Name)
}

// Refuse returns CodeAccessDenied for an account that does not manage the trash of an RSE. The format describes the
// request, for the message "Account X can not ...".
func Refuse(v kv.View, issuer string, element *rse.RSE, format string, args ...any) error {
	opening := fmt.Sprintf("Account %s can not %s. ", issuer, fmt.Sprintf(format, args...))
	return account.Refuse(v, issuer, opening, account.ActionDeleteReplicas, element, element.Name)
}

// IsOwnedBy reports whether an active account owned the deleted file of this trash entry, or owns the file's scope.
func (e *Entry) IsOwnedBy(v kv.View, issuer *account.Account) (bool, error) {
	if e.File.Name == "" || e.Owner == issuer.ID {
		return e.File.Name != "", nil
	}
	scope, err := kv.ScopeName(v, e.File.Scope)
	if err != nil {
		return false, err
	}
	return account.OwnsScope(v, issuer.Name, scope)
}
