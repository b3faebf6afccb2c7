package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
)

// Account describes an account.
type Account struct {
	Account string `json:"account"`
	Type    string `json:"account_type"`
	Status  string `json:"status"`
	Email   string `json:"email"`
}

// Whoami returns the account that the client acts for.
func (c *Client) Whoami(ctx context.Context) (Account, error) { return c.GetAccount(ctx, "whoami") }

// GetAccount returns an account.
func (c *Client) GetAccount(ctx context.Context, account string) (Account, error) {
	var a Account
	return a, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("accounts", account)}, &a)
}

// ListedAccount is one line of the list of accounts.
type ListedAccount struct {
	Account string `json:"account"`
	Type    string `json:"type"`
	Email   string `json:"email"`
}

// ListAccounts lists the active accounts.
func (c *Client) ListAccounts(ctx context.Context) iter.Seq2[ListedAccount, error] {
	return c.listAccounts(ctx, nil)
}

// ListSuspendedAccounts lists the suspended accounts.
func (c *Client) ListSuspendedAccounts(ctx context.Context) iter.Seq2[ListedAccount, error] {
	return c.listAccounts(ctx, suspendedAccounts())
}

func (c *Client) listAccounts(ctx context.Context, filter url.Values) iter.Seq2[ListedAccount, error] {
	return streamLines[ListedAccount](ctx, c, request{method: http.MethodGet, path: escapePath("accounts"), query: filter})
}

// suspendedAccounts returns the query with which the routes of accounts accept suspended ones.
func suspendedAccounts() url.Values { return url.Values{"account_status": {"SUSPENDED"}} }

// AddAccount adds an account of type USER, GROUP, SERVICE or READER.
func (c *Client) AddAccount(ctx context.Context, account, kind, email string) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account), map[string]string{"type": kind, "email": email})
}

// Permission reports whether an account may perform an action, and why.
type Permission struct {
	Allowed bool `json:"allowed"`
	// Because lists the conditions that allow the action, or gives the reason for refusing it.
	Because string `json:"because"`
	// Permission states who may perform the action. Source is the setting or policy that defines
	// this, or "default".
	Permission string `json:"permission"`
	Source     string `json:"source"`
}

// May reports whether an account may perform an action. Actions are named as in the permission
// settings. The objects are the targets that the action has, in this order: an account, an RSE, and
// a scope or SCOPE:NAME.
func (c *Client) May(ctx context.Context, account, action string, objects ...string) (Permission, error) {
	var p Permission
	query := url.Values{"object": objects}
	return p, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("accounts", account, "permissions", action), query: query}, &p)
}

// Identity is a credential that may log in to an account: a user name, the subject of a
// certificate, or the subject and issuer of an OpenID Connect token.
type Identity struct {
	Identity string `json:"identity"`
	Type     string `json:"type"` // USERPASS, X509 or OIDC
	Email    string `json:"email"`
}

// Identities lists the identities of an account.
func (c *Client) Identities(ctx context.Context, account string) iter.Seq2[Identity, error] {
	return streamLines[Identity](ctx, c, request{method: http.MethodGet, path: escapePath("accounts", account, "identities")})
}

// AddIdentity lets an identity log in to an account. A new user name gets the given password. For
// an existing user name, the password must match the current one.
func (c *Client) AddIdentity(ctx context.Context, account string, identity Identity, password string) error {
	body := map[string]string{"identity": identity.Identity, "authtype": identity.Type, "email": identity.Email}
	if password != "" {
		body["password"] = password
	}
	return c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account, "identities"), body)
}

// DeleteIdentity stops an identity from logging in to an account. The identity keeps its other
// accounts.
func (c *Client) DeleteIdentity(ctx context.Context, account string, identity Identity) error {
	body := map[string]string{"identity": identity.Identity, "authtype": identity.Type}
	return c.sendWrite(ctx, http.MethodDelete, escapePath("accounts", account, "identities"), body)
}

// AddScope adds a scope that an account owns.
func (c *Client) AddScope(ctx context.Context, account, scope string) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account, "scopes", scope), nil)
}

// AddPathScope adds a scope in which any relative path in UTF-8 is a valid name, whatever the
// cluster's name schema is.
func (c *Client) AddPathScope(ctx context.Context, account, scope string) error {
	return needsUpgrade(c.sendWrite(ctx, http.MethodPost, escapePath("accounts", account, "path_scopes", scope), nil), "scopes with paths as names")
}

// Scopes returns the names of all scopes.
func (c *Client) Scopes(ctx context.Context) (names []string, err error) {
	return names, c.callJSON(ctx, request{method: http.MethodGet, path: "/scopes"}, &names)
}

// OwnedScope is a scope with the account that owns it.
type OwnedScope struct {
	Scope   string `json:"scope"`
	Account string `json:"account"`
	// PathNames is set if any relative file path is a valid DID name in the scope (see AddPathScope).
	PathNames bool `json:"path_names,omitempty"`
}

// ScopeOwners returns all scopes with their owners.
func (c *Client) ScopeOwners(ctx context.Context) (scopes []OwnedScope, err error) {
	return scopes, c.callJSON(ctx, request{method: http.MethodGet, path: "/scopes/owner"}, &scopes)
}

// DeleteAccount marks an account as deleted. It can no longer log in, and its name stays taken.
func (c *Client) DeleteAccount(ctx context.Context, account string) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("accounts", account), nil)
}
