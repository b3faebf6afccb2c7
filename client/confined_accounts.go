package client

import (
	"context"
	"fmt"
	"net/http"
	"strings"
)

// AccountConfined is the type of an account that reads only its own and granted scopes, and writes only its own. It
// needs the feature level ConfinedLevel.
const (
	AccountConfined = "CONFINED"
	ConfinedLevel   = 15
)

// grantAttribute, followed by a scope, is the attribute whose value true lets a confined account read that scope.
const grantAttribute = "read."

// GrantScope lets a confined account read a scope. It fails with ErrConflict if the grant exists.
func (c *Client) GrantScope(ctx context.Context, account, scope string) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account, "attr", grantAttribute+scope), map[string]string{"value": "true"})
}

// RevokeScope undoes GrantScope.
func (c *Client) RevokeScope(ctx context.Context, account, scope string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("accounts", account, "attr", grantAttribute+scope), nil)
}

// GrantedScopes returns the scopes that a confined account may read besides its own.
func (c *Client) GrantedScopes(ctx context.Context, account string) (scopes []string, err error) {
	var attributes []struct {
		Key   string
		Value any
	}
	err = c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("accounts", account, "attr")}, &attributes)
	for _, a := range attributes {
		if scope, found := strings.CutPrefix(a.Key, grantAttribute); found && a.Value == true {
			scopes = append(scopes, scope)
		}
	}
	return scopes, err
}

// RefuseConfined returns ErrDenied if the client's account is confined. Call it before a task that draws conclusions
// from the absence of a file or a rule.
func (c *Client) RefuseConfined(ctx context.Context, task string) error {
	me, err := c.Whoami(ctx)
	if err != nil {
		return err
	}
	if me.Type != AccountConfined {
		return nil
	}
	message := fmt.Sprintf("%s must see the whole catalogue, and the account %s is confined: log in with another account", task, me.Account)
	return &Error{Status: http.StatusUnauthorized, Class: classDenied, Message: message}
}
