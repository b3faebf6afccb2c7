package auth

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// ambiguousAccountError is the error for an authenticated identity that named no account, and has several accounts but
// no default.
type ambiguousAccountError struct{ accounts []string }

func (e *ambiguousAccountError) Error() string {
	return fmt.Sprintf("Cannot authenticate: the identity has several accounts and no default; name one of them in X-Rucio-Account: %s",
		strings.Join(e.accounts, ", "))
}

// Unwrap returns an error with CodeCannotAuthenticate.
func (e *ambiguousAccountError) Unwrap() error {
	return &command.Error{Code: command.CodeCannotAuthenticate}
}

// isAmbiguousAccount reports whether err says that an authenticated identity must choose an account.
func isAmbiguousAccount(err error) bool {
	var choice *ambiguousAccountError
	return errors.As(err, &choice)
}

// Answer tells a client whose identity has several accounts to choose one. It names the accounts in a header and,
// if the request only reads, responds with 206 and the list. For a request that writes, it returns false without
// responding, because any 2xx status would tell the client that the write took effect.
func (e *ambiguousAccountError) Answer(req *edge.Request) bool {
	req.Header(rucio.HeaderAccounts, strings.Join(e.accounts, ","))
	req.Header("Cache-Control", "no-store")
	if !req.OnlyReads() {
		return false
	}
	body := []byte{'['}
	for i, account := range e.accounts {
		if i > 0 {
			body = append(body, ", "...)
		}
		body = rucio.AppendJSONString(body, account)
	}
	req.Write(http.StatusPartialContent, edge.TypeBytes, append(body, ']'))
	return true
}

// accountFilter reports whether chooseAccount may choose an account for an identity that named none.
type accountFilter func(account string) (bool, error)

// chooseAccount returns the account that an identity acts as: the named one, else its default, else its only one. It
// returns *ambiguousAccountError if there are several to choose from, and CodeCannotAuthenticate if there is none.
// Call it only for an authenticated identity, because both errors reveal its accounts. filter may be nil.
func chooseAccount(v kv.View, identity *account.Identity, named string, filter accountFilter) (string, error) {
	if named != "" {
		granted, err := account.IdentityHasAccount(v, identity.Type, identity.Name, named)
		return requireActive(v, named, granted, err)
	}
	grants, err := account.Grants(v, identity.Type, identity.Name)
	if err != nil {
		return "", err
	}
	// If the default account is suspended, refuse the login instead of silently choosing another account.
	if account, found := account.DefaultAccount(grants); found {
		return requireActive(v, account, true, nil)
	}
	if len(grants) == 1 {
		return requireActive(v, grants[0].Account, true, nil)
	}
	var usable []string
	for _, g := range grants {
		may, err := isActive(v, g.Account)
		if err == nil && may && filter != nil {
			may, err = filter(g.Account)
		}
		if err != nil {
			return "", err
		}
		if may {
			usable = append(usable, g.Account)
		}
	}
	switch len(usable) {
	case 0:
		return "", errNotGranted("")
	case 1:
		return usable[0], nil
	default:
		return "", &ambiguousAccountError{usable}
	}
}

// requireActive returns the account, or CodeCannotAuthenticate if it is not granted to the identity or is
// not active.
func requireActive(v kv.View, account string, granted bool, err error) (string, error) {
	if err == nil && granted {
		granted, err = isActive(v, account)
	}
	if err == nil && !granted {
		err = errNotGranted(account)
	}
	return account, err
}

func isActive(v kv.View, accountName string) (bool, error) {
	found, err := account.Get(v, accountName)
	if edge.CodeOf(err) == command.CodeAccountNotFound {
		return false, nil
	}
	return err == nil && found.Status == account.StatusActive, err
}
