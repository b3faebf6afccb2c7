package client

import (
	"context"
	"net/http"
	"net/url"
	"slices"
)

const (
	rootAccount = "root"
	// adminAttribute makes an account an admin, with any value but false.
	adminAttribute = "admin"
)

// IsAdmin reports whether an account is root or an admin. It fails with ErrNotFound if the account is deleted.
func (c *Client) IsAdmin(ctx context.Context, account string) (bool, error) {
	if account == rootAccount {
		return true, nil
	}

	type attribute struct {
		Key   string
		Value any
	}
	var all []attribute
	r := request{method: http.MethodGet, path: escapePath("accounts", account, "attr"), query: suspendedAccounts()}
	if err := c.callJSON(ctx, r, &all); err != nil {
		return false, err
	}

	return slices.ContainsFunc(all, func(a attribute) bool { return a.Key == adminAttribute && a.Value != false }), nil
}

// Admins returns the names of root and the active admins, in ascending order.
func (c *Client) Admins(ctx context.Context) ([]string, error) {
	names := []string{rootAccount}
	for a, err := range c.listAccounts(ctx, url.Values{adminAttribute: {"true"}}) {
		if err != nil {
			return nil, err
		}
		names = append(names, a.Account)
	}

	slices.Sort(names)
	return slices.Compact(names), nil
}
