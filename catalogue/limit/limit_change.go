package limit

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// maxGlobals is the maximum number of global quotas per account. Each is evaluated for each new rule.
	maxGlobals = 100
	// maxExpression is the maximum length in bytes of a global limit's RSE expression, which is stored in the
	// limit's key.
	maxExpression = 3000
)

// Set executes command.SetAccountLimit: it sets a limit of an account.
func Set(tx changes.Tx, at kv.Stamp, c *command.SetAccountLimit) ([]byte, error) {
	if c.Bytes < Endless {
		return nil, command.Errorf(command.CodeInvalidValue, "a limit is a number of bytes, or %d for no bound, not %d", Endless, c.Bytes)
	}
	l, err := findLimitToChange(tx, at, account.ActionSetAccountLimit, c.Account, c.Rse, c.RseExpression)
	if err != nil {
		return nil, err
	}
	if l.local == nil {
		if err := checkGlobal(tx, l); err != nil {
			return nil, err
		}
	}
	tx.Put(l.key, appendLimit(c.Bytes))
	l.emitChange(tx, at, strconv.FormatInt(c.Bytes, 10))
	return nil, nil
}

// Delete executes command.DeleteAccountLimit: it deletes a limit of an account, if there is one.
func Delete(tx changes.Tx, at kv.Stamp, c *command.DeleteAccountLimit) ([]byte, error) {
	l, err := findLimitToChange(tx, at, account.ActionDeleteAccountLimit, c.Account, c.Rse, c.RseExpression)
	if err != nil {
		return nil, err
	}
	if _, found, err := tx.Get(l.key); err != nil || !found {
		return nil, err
	}
	tx.Delete(l.key)
	l.emitChange(tx, at, "")
	return nil, nil
}

// limit identifies the account quota that a command sets or deletes.
type limit struct {
	key     []byte
	account *account.Account
	// local is the RSE, if the quota applies to a single RSE. A global quota instead has an RSE expression, and
	// selected lists the RSEs that match it.
	local      *rse.RSE
	expression string
	selected   []*rse.RSE
}

// findLimitToChange identifies the quota of the account holder at an RSE, or over an RSE expression. It refuses an
// issuer that may not perform the action on that quota.
func findLimitToChange(v kv.View, at kv.Stamp, action account.Action, holder, element, expression string) (l limit, err error) {
	if element != "" && expression != "" {
		return l, command.Errorf(command.CodeInvalidObject, "a limit counts one RSE or those of an expression, not both")
	}
	if element != "" {
		if l.local, err = rse.Get(v, element); err != nil {
			return l, err
		}
		l.selected = []*rse.RSE{l.local}
	} else {
		e, err := rse.ParseExpression(expression)
		if err != nil {
			return l, err
		}
		if l.selected, err = e.Evaluate(v); err != nil {
			return l, err
		}
		l.expression = expression
	}
	if err := account.AuthorizeOn(v, at.Issuer, action, rse.Several(l.selected)); err != nil {
		return l, err
	}
	if l.account, err = account.GetActive(v, holder); err != nil {
		return l, err
	}
	if l.local != nil {
		l.key = localKey(l.account.ID, l.local.ID)
	} else {
		l.key = globalKey(l.account.ID, expression)
	}
	return l, nil
}

// checkGlobal refuses a global limit (a quota over an RSE expression) if the expression selects no RSE or is too
// long, or if the account would have more than maxGlobals such limits.
func checkGlobal(v kv.View, l limit) error {
	if len(l.selected) == 0 {
		return command.Errorf(command.CodeInvalidRSEExpression, "RSE Expression resulted in an empty set.")
	}
	if len(l.expression) > maxExpression {
		return command.Errorf(command.CodeInvalidRSEExpression, "the RSE expression of a limit is longer than %d characters", maxExpression)
	}
	others := 0
	for g, err := range Globals(v, l.account.ID) {
		if err != nil {
			return err
		}
		if g.Expression != l.expression {
			others++
		}
	}
	if others >= maxGlobals {
		return command.Errorf(command.CodeTooManyItems, "account '%s' has %d global limits already", l.account.Name, maxGlobals)
	}
	return nil
}

// emitChange emits the change event of the limit. value is "" if the limit was deleted.
func (l *limit) emitChange(tx changes.Tx, at kv.Stamp, value string) {
	c := changes.Change{
		Kind: changes.AccountChanged, Ref: kv.Ref{Name: l.account.Name}, Type: changes.ChangedLimit, Key: l.expression, Value: value,
	}
	if l.local != nil {
		c.RSE, c.Key = l.local.Name, l.local.Name
	}
	tx.Note(at, c)
}
